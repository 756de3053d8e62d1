#include "input.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/text.h"
#include "base/utf8.h"
#include "load/json_rows.h"
#include "load/tsv.h"
#include "os/files.h"

namespace ndb::tool {

namespace {

constexpr std::size_t kReadBytes = std::size_t{1} << 20;
constexpr std::size_t kRecordBytesMax = std::size_t{64} << 20;  // the longest value, as hexadecimal digits, fits

// Does it begin with a row, an array of rows, or an empty one of them? None: too few characters are there.
std::optional<bool> looks_like_json(Bytes text, bool last) {
  const std::size_t first = std::min(text.find_first_not_of(" \t\r\n"), text.size());
  const std::size_t second = std::min(text.find_first_not_of(" \t\r\n", first + 1), text.size());
  if (first < text.size() && text[first] != '{' && text[first] != '[') return false;
  if (second == text.size()) return last ? std::optional(false) : std::nullopt;
  return text[first] == '{' ? text[second] == '"' || text[second] == '}' : text[second] == '{' || text[second] == ']';
}

}  // namespace

std::optional<InputFormat> find_input_format(const std::string& word) {
  if (word == "csv") return InputFormat::csv;
  if (word == "tsv") return InputFormat::tsv;
  if (word == "json" || word == "jsonl" || word == "ndjson") return InputFormat::json;
  return {};
}

Input::Input(int fd, std::string name, const InputOptions& o, std::function<Failure()> before_read)
    : fd_(fd), name_(std::move(name)), options_(o), before_read_(std::move(before_read)) {
  const std::size_t dot = name_.rfind('.');
  if (!options_.format && dot != std::string::npos) options_.format = find_input_format(name_.substr(dot + 1));
}

// Behind the lines that are skipped. False: more has to be read first.
bool Input::open_reader() {
  if (bytes_ == buffer_.size() && begin_ == 0) {  // nothing has been consumed
    if (!last_ && kByteOrderMark.starts_with(buffer_)) return false;
    if (buffer_.starts_with(kByteOrderMark)) begin_ = kByteOrderMark.size();
  }
  for (; skipped_ < options_.skip_lines; skipped_++) {
    const std::size_t end = buffer_.find('\n', begin_);
    if (end == std::string::npos && !last_) return false;
    begin_ = std::min(end, buffer_.size() - 1) + 1;
  }
  const Bytes text = Bytes(buffer_).substr(begin_);
  if (!options_.format) {
    const auto json = looks_like_json(text, last_);
    if (!json) return false;
    options_.format = *json ? InputFormat::json : InputFormat::csv;
  }
  if (*options_.format == InputFormat::json) reader_ = std::make_unique<loading::JsonReader>();
  if (*options_.format == InputFormat::tsv) reader_ = std::make_unique<loading::TsvReader>(options_.csv.comment);
  if (*options_.format == InputFormat::csv) reader_ = std::make_unique<loading::CsvReader>(options_.csv);
  reader_->begin_behind(skipped_);
  return true;
}

Failure Input::read() {
  buffer_.erase(0, begin_);
  begin_ = 0;
  const std::size_t held = buffer_.size();
  if (held > kRecordBytesMax) {
    const std::uint64_t line = (reader_ ? reader_->line() : skipped_) + 1;
    return {Error::bad_message,
            fmt::format("'{}': the record on line {} does not end within {} MiB", name_, line, kRecordBytesMax >> 20)};
  }
  if (Failure f = before_read_()) return f;
  buffer_.resize(held + kReadBytes);
  const ssize_t n = ::read(fd_, buffer_.data() + held, kReadBytes);
  const int error = errno;
  buffer_.resize(held + static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
  if (n < 0 && error != EINTR) return os::os_failure("read", name_, error);
  last_ = n == 0;
  bytes_ += static_cast<std::uint64_t>(std::max<ssize_t>(n, 0));
  return {};
}

Result<Input::State> Input::next(loading::Record* r) {
  while (true) {
    if (reader_ || open_reader()) {
      std::size_t consumed = 0;
      const State s = reader_->next(Bytes(buffer_).substr(begin_), last_, r, &consumed);
      begin_ += consumed;
      if (s != State::more || last_) return s;
    }
    if (Failure f = read_more()) return f;
  }
}

// The reader begins an unfinished record anew. A long one is therefore offered only when it may have ended.
Failure Input::read_more() {
  const std::size_t offered = buffer_.size() - begin_;
  for (std::size_t seen = offered;; seen = buffer_.size()) {
    if (Failure f = read()) return f;
    const bool grown = buffer_.size() >= std::min(2 * offered, kRecordBytesMax);
    if (last_ || offered < kReadBytes || grown || buffer_.find('\n', seen) != std::string::npos) return {};
  }
}

Result<bool> holds_character(int fd, const std::string& name, char c) {
  struct stat s {};
  const off_t start = ::lseek(fd, 0, SEEK_CUR);
  if (start < 0 || ::fstat(fd, &s) != 0 || !S_ISREG(s.st_mode)) return false;
  std::string buffer(kReadBytes, '\0');
  for (off_t at = start;;) {
    const ssize_t n = ::pread(fd, buffer.data(), buffer.size(), at);
    if (n < 0 && errno != EINTR) return os::os_failure("read", name, errno);
    if (n == 0) return false;
    const auto read = static_cast<std::size_t>(std::max<ssize_t>(n, 0));
    if (Bytes(buffer).substr(0, read).find(c) != Bytes::npos) return true;
    at += static_cast<off_t>(read);
  }
}

}  // namespace ndb::tool
