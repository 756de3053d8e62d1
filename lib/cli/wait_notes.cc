#include "cli/wait_notes.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "os/waiting.h"

namespace ndb::cli {

namespace {

std::string& waiting_tool() {
  static std::string name;
  return name;
}

bool streams_are_merged() {
  struct stat out {};
  struct stat error {};
  if (::isatty(STDERR_FILENO) != 0 || ::fstat(STDOUT_FILENO, &out) != 0 || ::fstat(STDERR_FILENO, &error) != 0)
    return false;
  return out.st_dev == error.st_dev && out.st_ino == error.st_ino;
}

void print_wait_note(std::string_view sentence) {
  const char* clear = ::isatty(STDERR_FILENO) != 0 ? "\r\x1b[K" : "";  // a line of progress may stand there
  const std::string line = clear + waiting_tool() + ": " + std::string(sentence) + "\n";
  (void)std::fputs(line.c_str(), stderr);
}

}  // namespace

void begin_wait_notes(int argc, char** argv) {
  const char* wanted = std::getenv("NDB_WAIT_NOTES");
  if (argc < 1 || (wanted != nullptr && std::string_view(wanted) == "0")) return;
  std::string_view format = "table";
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--quiet") return;
    if (word.starts_with("--format=")) format = word.substr(word.find('=') + 1);
    if (word == "--format" && i + 1 < argc) format = argv[i + 1];
  }
  if (format != "table" && streams_are_merged()) return;
  waiting_tool() = std::filesystem::path(argv[0]).filename();
  os::Waiting::tell_with(print_wait_note);
}

}  // namespace ndb::cli
