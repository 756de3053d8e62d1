#include "cli/passphrase.h"

#include <cstdlib>

#include "os/files.h"

namespace ndb::cli {

Result<std::string> read_passphrase(const std::string& file, bool all_lines) {
  if (file.empty()) {
    const char* value = std::getenv(kPassphraseVariable);
    return std::string(value == nullptr ? "" : value);
  }
  auto text = os::read_file(file == "-" ? "/dev/stdin" : file, 4096);
  if (!text) return text.failure();
  std::string line = text->substr(0, text->find_first_of("\r\n"));
  if (line.empty()) return Failure{Error::bad_definition, "'" + file + "' has no passphrase in its first line"};
  return all_lines ? text->substr(0, text->find_last_not_of("\r\n") + 1) : line;
}

}  // namespace ndb::cli
