#include "load/script.h"

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::loading {

namespace {

constexpr Bytes kDumpAdvice =
    "this is a dump of MySQL, whose backslashes and 0x literals mean something else here; load it through a MySQL or "
    "MariaDB server, or export the rows with mysqldump --tab and read them with ndb-import --dialect=mysql";

bool begins_with_any(Bytes line, std::initializer_list<Bytes> starts) {
  return std::ranges::any_of(starts, [&](Bytes start) { return line.starts_with(start); });
}

bool marks_mysql_dump(Bytes line) {
  if (line.starts_with("-- Adminer ")) return line.find("MySQL") != Bytes::npos || line.find("MariaDB") != Bytes::npos;
  if (begins_with_any(line, {"-- MySQL dump ", "-- MariaDB dump ", "-- MySQLShell dump ", "-- phpMyAdmin SQL Dump",
                             "-- Dump created by MySQL pump", "/*M!999999"}))
    return true;
  const Bytes versioned = line.starts_with("/*!") && line.size() > 8 ? trim(line.substr(8)) : Bytes();
  return begins_with_any(versioned, {"SET @OLD_", "SET @saved_", "SET NAMES ", "ALTER TABLE `"});
}

}  // namespace

Script::Script(int fd, std::string name, const std::string& encoding)
    : name_(std::move(name)),
      any_bytes_(encoding == kBinaryEncoding),
      names_encoding_(!encoding.empty()),
      source_(fd, name_, {encoding}, &assumed_) {}

Failure Script::refusal(Bytes why) const { return {Error::bad_message, fmt::format("{}:{}: {}", name_, line_, why)}; }

// 0: it is not known yet. An earlier call has looked at the first `seen` bytes.
char Script::detect_line_end(std::size_t seen) const {
  if (buffer_.find('\n', seen) != std::string::npos) return '\n';
  if (!source_.ended() && buffer_.size() < kPieceBytes) return 0;
  const std::size_t from = seen < kPieceBytes ? 0 : seen - 1;
  return buffer_.find('\r', from) < buffer_.size() - 1 ? '\r' : '\0';
}

// *end is npos if the last line has no end.
Failure Script::find_line(std::size_t held, std::size_t* end) {
  for (std::size_t seen = begin_;;) {
    if (line_end_ == 0) {
      line_end_ = detect_line_end(seen);
      seen = begin_;
    }
    *end = line_end_ == 0 ? std::string::npos : buffer_.find(line_end_, seen);
    if (held + std::min(*end, buffer_.size()) - begin_ > kStatementBytesMax)
      return refusal(fmt::format("the statement exceeds the limit of {} MiB", kStatementBytesMax >> 20));
    if (*end != std::string::npos || source_.ended()) return {};
    buffer_.erase(0, begin_);
    begin_ = 0;
    seen = buffer_.size();
    // Doubling up to the limit would take three times the limit.
    if (seen > kStatementBytesMax / 8) buffer_.reserve(kStatementBytesMax + 4 * kPieceBytes);
    if (Failure f = source_.read(&buffer_)) return f;
  }
}

// Plain rows mean the same in both dialects. A dump that would replace tables ends before it has dropped the first one.
Failure Script::check_for_dump(Bytes line) {
  mysql_dump_ |= marks_mysql_dump(line);
  mysql_insert_ |= begins_with_any(line, {"INSERT INTO `", "INSERT IGNORE INTO `", "REPLACE INTO `"});
  const bool defines = begins_with_any(line, {"DROP TABLE ", "DROP DATABASE ", "/*!40000 DROP ", "CREATE TABLE `"});
  return (mysql_dump_ && defines) || line.starts_with("LOCK TABLES `") ? refusal(kDumpAdvice) : Failure{};
}

Failure Script::take_invalid_byte(std::size_t at) {
  Failure failure =
      refusal(fmt::format("byte {} of this line is not UTF-8{}; name the script's encoding, such as "
                          "--encoding=windows-1252, or give --encoding=binary",
                          at + 1, names_encoding_ ? "" : ", and is taken as it is"));
  if (names_encoding_) return failure;
  warning_ = failure.text;
  any_bytes_ = true;
  return {};
}

Failure Script::check(Bytes line) {
  if (Failure f = close_ == 0 ? check_for_dump(line) : Failure{}) return f;
  if (close_ == 0 && line.size() > 1 && line[0] == '.' && std::isalpha(static_cast<unsigned char>(line[1])) != 0 &&
      !in_statement_)
    return {};  // a command of the shell
  for (std::size_t at = 0; at < line.size(); at++) {
    const char c = line[at], next = at + 1 < line.size() ? line[at + 1] : ' ';
    if (close_ == '*') {
      if (c != '*' || next != '/') continue;
      close_ = 0;
      at++;
    } else if (static_cast<unsigned char>(c) >= 0x80 && !any_bytes_) {
      const std::size_t bytes = code_point_bytes(line.substr(at));
      if (Failure f = bytes == 0 ? take_invalid_byte(at) : Failure{}) return f;
      if (bytes > 1) at += bytes - 1;
    } else if (close_ != 0) {
      if (mysql_dump_ && close_ == '\'' && c == '\\') return refusal(kDumpAdvice);
      if (mysql_insert_ && close_ == '\'' && c == '\\' && Bytes("'\"\\0nrZ").find(next) != Bytes::npos)
        return refusal(
            fmt::format("{}; if it is written for SQLite, put the table's name in double quotes", kDumpAdvice));
      if (c == close_) close_ = 0;
    } else if ((c == '-' && next == '-') || (c == '#' && (at == 0 || next == ' ' || next == '#'))) {
      break;
    } else if (c == '/' && next == '*') {
      close_ = line[++at];
    } else if (c == '\'' || c == '"' || c == '`' || c == '[') {
      close_ = c == '[' ? ']' : c;
    } else if (mysql_dump_ && c == '0' && next == 'x' &&
               (at == 0 || Bytes("(, \t").find(line[at - 1]) != Bytes::npos)) {
      return refusal(kDumpAdvice);
    } else if (c > ' ') {
      in_statement_ = c != ';';
      mysql_insert_ &= in_statement_;
    }
  }
  return {};
}

Result<bool> Script::next(std::string* line, std::size_t held) {
  line_++;
  std::size_t end = 0;
  if (Failure f = find_line(held, &end)) return f;
  if (begin_ == buffer_.size()) return false;
  end = std::min(end, buffer_.size());
  line->assign(buffer_, begin_, end - begin_);
  begin_ = std::min(end + 1, buffer_.size());
  if (Failure f = check(*line)) return f;
  return true;
}

}  // namespace ndb::loading
