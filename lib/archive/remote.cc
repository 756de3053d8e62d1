#include "archive/remote.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>

#include "admin/protection.h"
#include "base/text.h"
#include "os/child.h"
#include "os/ownership.h"
#include "os/waiting.h"
#include "view/json_value.h"
#include "view/letters.h"

namespace ndb::archive {
namespace {

constexpr int kFolderNotFound = 3;  // an exit status of rclone
constexpr int kChildPoll_ms = 10;
constexpr Time kPausesBeforeRetries[] = {100 * kMillisecond, kSecond};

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

bool is_directory(std::string_view location) { return location.starts_with('/') || location.starts_with("./"); }

// rclone does not sync a file, so a power cut could empty it.
Failure settle(const std::string& file) {
  os::give_to_owner_of_directory(file);
  const os::Fd opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!opened) return {};  // the directory may be one that only takes files
  if (::fsync(opened.get()) != 0 && errno != EINVAL) return os::os_failure("write", file, errno);
  (void)os::sync_directory(os::parent_of(file));
  return {};
}

}  // namespace

bool is_url(std::string_view text) {
  const std::size_t colon = text.find("://");
  return colon != std::string_view::npos && text.find('/') > colon;
}

Failure Remote::check(const std::string& location) {
  if (is_directory(location)) return {};
  const std::size_t colon = location.find(':', 1);
  if (location.find('=') < colon)
    return {Error::bad_definition, "--remote takes no parameters, which others could read; put them into rclone.conf"};
  const bool has_name = colon < location.find('/') && !location.starts_with('-');
  if (has_name && !is_url(location)) return {};
  return {Error::bad_definition, "--remote is NAME:PATH with a name from 'rclone config', or an absolute directory"};
}

std::string Remote::normalised(const std::string& location) {
  if (is_directory(location)) return admin::place_of_directory(location);
  std::string name = location;
  while (name.ends_with('/') && !name.ends_with(":/")) name.pop_back();
  return name;
}

std::string Remote::place_of(const std::string& path) const {
  const bool is_divided = location_.ends_with(':') || location_.ends_with('/');
  return is_divided ? location_ + path : location_ + "/" + path;
}

Result<std::string> Remote::run(std::string_view action, std::vector<std::string> words, const Source& input) const {
  words.insert(words.begin(), "rclone");
  words.insert(words.end(), std::begin(kRcloneOptions), std::end(kRcloneOptions));
  bool was_refused = false;
  auto output = run_once(action, words, input, &was_refused);
  for (const Time pause : kPausesBeforeRetries) {
    if (!std::exchange(was_refused, false) || stop_.stop_requested()) break;
    os::Waiting::sleep(pause);
    output = run_once(action, words, input, &was_refused);
  }
  return output;
}

Result<std::string> Remote::run_once(std::string_view action, const std::vector<std::string>& words,
                                     const Source& input, bool* was_refused) const {
  const bool lists = words[1] == "lsf";
  os::Fd socket;
  auto rclone = os::Child::fed(words, &socket);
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
  *was_refused = rclone->status() != 0;
  if (*was_refused)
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

// Empty: the remote is no directory of this host, or rclone does not tell.
const std::string& Remote::local_directory() const {
  if (is_directory(location_)) return location_;
  if (!local_directory_) {
    const auto told = run("write to", {"backend", "features", location_}, [](const Sink&) { return Failure{}; });
    const auto features = told ? view::JsonValue::parse(*told) : told.failure();
    const bool is_local = features && (*features)["Features"]["IsLocal"].boolean();
    local_directory_ = is_local ? (*features)["Root"].text : "";
  }
  return *local_directory_;
}

// Without --size, rclone would store a truncated stream and succeed.
Failure Remote::put(const std::string& path, std::uint64_t size, const Source& source) const {
  const std::string place = place_of(path);
  const std::string& directory = local_directory();
  const std::string file = directory + "/" + path;
  if (!directory.empty()) (void)os::make_directories_for_owner(os::parent_of(file));  // else rclone says why
  if (Failure failure = run("write to", {"rcat", fmt::format("--size={}", size), place}, source).failure())
    return failure;
  return directory.empty() ? Failure{} : settle(file);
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
