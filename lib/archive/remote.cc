#include "archive/remote.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <filesystem>

#include "base/text.h"
#include "os/child.h"
#include "os/waiting.h"
#include "view/letters.h"

namespace ndb::archive {
namespace {

constexpr int kFolderNotFound = 3;  // an exit status of rclone
constexpr int kChildPoll_ms = 10;

// Without read-ahead and parallel streams, rclone's memory does not grow with the object. It can retry only the
// parts of a stream, so it sends parts early.
constexpr const char* kRcloneOptions[] = {
    "--ask-password=false", "--log-format=",         "--retries=1",     "--contimeout=10s",
    "--timeout=60s",        "--low-level-retries=5", "--buffer-size=0", "--multi-thread-streams=0",
    "--s3-upload-cutoff=5M"};

Source lines_of(const std::vector<std::string>& paths) {
  return [&paths](const Sink& sink) { return sink(fmt::format("{}\n", fmt::join(paths, "\n"))); };
}

// A socket, because a pipe without a reader would raise SIGPIPE.
Failure send_all(const os::Fd& socket, Bytes bytes, const std::stop_token& stop) {
  while (!bytes.empty()) {
    if (stop.stop_requested()) return {Error::cancelled, {}};
    os::Waiting::look();
    pollfd writable{socket.get(), POLLOUT, 0};
    if (::poll(&writable, 1, kChildPoll_ms) <= 0) continue;
    const ssize_t sent = ::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno != EAGAIN) return os::os_failure("write to", "rclone", errno);
    if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return {};
}

// Its last message, which may go on over several lines.
std::string complaint_of(os::Child& rclone) {
  constexpr std::size_t kLettersMax = 400;
  const std::string errors = rclone.errors();
  const std::size_t last = errors.rfind("Failed to ");
  if (last == std::string::npos) return view::printable(rclone.failure().sentence());
  const std::string line = fmt::format("{}", fmt::join(split_words(Bytes(errors).substr(last), " \t\n"), " "));
  return view::shortened(view::printable(line), kLettersMax);
}

}  // namespace

bool is_url(std::string_view text) {
  const std::size_t colon = text.find("://");
  return colon != std::string_view::npos && text.find('/') > colon;
}

Failure Remote::check(const std::string& location) {
  if (location.starts_with('/') || location.starts_with("./")) return {};
  const std::size_t colon = location.find(':', 1);
  if (location.find('=') < colon)
    return {Error::bad_definition, "--remote takes no parameters, which others could read; put them into rclone.conf"};
  const bool has_name = colon < location.find('/') && !location.starts_with('-');
  if (has_name && !is_url(location)) return {};
  return {Error::bad_definition, "--remote is NAME:PATH with a name from 'rclone config', or an absolute directory"};
}

std::string Remote::place_of(const std::string& path) const {
  const bool is_divided = location_.ends_with(':') || location_.ends_with('/');
  return is_divided ? location_ + path : location_ + "/" + path;
}

Result<std::string> Remote::run(std::string_view action, std::vector<std::string> words, const Source& input) const {
  const bool lists = words.front() == "lsf";
  words.insert(words.begin(), "rclone");
  words.insert(words.end(), std::begin(kRcloneOptions), std::end(kRcloneOptions));
  os::Fd socket;
  auto rclone = os::Child::fed(std::move(words), &socket);
  if (!rclone) return {rclone.error(), rclone.failure().sentence() + "; --remote needs the package rclone"};
  const os::Waiting waiting(fmt::format("for rclone to {} '{}'", action, location_));
  Failure unsent;
  const Failure unread = input([&](Bytes piece) { return unsent = send_all(socket, piece, stop_); });
  const bool source_failed = unread && !unsent;
  if (source_failed) rclone->signal(SIGKILL);
  socket.reset();
  while (!rclone->status()) {
    if (stop_.stop_requested()) rclone->signal(SIGKILL);
    os::Waiting::sleep(kChildPoll_ms * kMillisecond);
  }
  if (source_failed) return unread;
  if (lists && rclone->status() == kFolderNotFound) return std::string();
  if (rclone->status() != 0)
    return {Error::os_failed, fmt::format("cannot {} '{}': {}", action, location_, complaint_of(*rclone))};
  if (unsent) return unsent;
  return rclone->output();
}

Result<Remote::Listing> Remote::list(const std::string& folder) const {
  const auto lines = run("list", {"lsf", "--format=sp", place_of(folder)}, [](const Sink&) { return Failure{}; });
  if (!lines) return lines.failure();
  Listing listing;
  for (const std::string_view line : split_words(*lines, "\n")) {
    const std::size_t separator = line.find(';');
    std::int64_t size = 0;
    if (parse_number(line.substr(0, separator), &size))
      listing.emplace(line.substr(separator + 1), std::max<std::int64_t>(size, 0));
  }
  return listing;
}

// Without --size, rclone would store a truncated stream and succeed.
Failure Remote::put(const std::string& path, std::uint64_t size, const Source& source) const {
  return run("write to", {"rcat", fmt::format("--size={}", size), place_of(path)}, source).failure();
}

Failure Remote::put(const std::string& path, Bytes content) const {
  return put(path, content.size(), [content](const Sink& sink) { return sink(content); });
}

Failure Remote::get(const std::vector<std::string>& paths, const std::string& directory) const {
  if (paths.empty()) return {};
  const std::string local = std::filesystem::absolute(directory);  // else a colon in it would name a remote
  return run("read", {"copy", "--files-from-raw=-", "--no-traverse", location_, local}, lines_of(paths)).failure();
}

Failure Remote::remove(const std::vector<std::string>& paths) const {
  if (paths.empty()) return {};
  return run("delete in", {"delete", "--files-from-raw=-", "--no-traverse", location_}, lines_of(paths)).failure();
}

}  // namespace ndb::archive
