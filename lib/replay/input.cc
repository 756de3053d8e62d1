#include "replay/input.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/text.h"
#include "os/files.h"

namespace ndb::apply {

namespace {
constexpr std::size_t kReadBytes = 64u << 10, kLineBytesMax = 4u << 20;
}  // namespace

bool Input::ready() const {
  pollfd in{STDIN_FILENO, POLLIN, 0};
  return at_ < buffer_.size() || ::poll(&in, 1, 0) > 0;
}

Result<bool> Input::next(Line* line) {
  lines_++;
  std::size_t end;
  while ((end = buffer_.find('\n', at_)) == std::string::npos) {
    buffer_.erase(0, std::exchange(at_, 0));
    if (buffer_.size() > kLineBytesMax) return {Error::bad_message, "it is too long to be from ndb-changes"};
    char more[kReadBytes];
    const ssize_t n = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, more, sizeof more));
    if (n < 0) return os::os_failure("read", "standard input", errno);
    if (n == 0) return false;
    buffer_.append(more, static_cast<std::size_t>(n));
  }
  const Bytes text = Bytes(buffer_).substr(at_, end + 1 - at_);
  at_ = end + 1;
  *line = {};
  if (!parse(text, line) || line->operation.empty())
    return {Error::bad_message, "it is not a JSON line of ndb-changes"};
  return true;
}

bool Input::parse(Bytes text, Line* line) {
  scanner_.begin(text, 0);
  if (!scanner_.take('{')) return false;
  do {
    Bytes name;
    if (!scanner_.text(&name) || !scanner_.take(':') || !member(name, line)) return false;
  } while (scanner_.peek() == ',' && scanner_.take(','));
  const auto in_range = [](std::uint64_t n) { return n > 0 && n <= UINT16_MAX; };
  return scanner_.take('}') && scanner_.peek() == 0 && in_range(line->increment) && in_range(line->offset);
}

bool Input::member(Bytes name, Line* line) {
  if (name == "operation") return scanner_.text(&line->operation);
  if (name == "table") return scanner_.text(&line->table);
  if (name == "database") return scanner_.text(&line->database);
  if (name == "collation") return scanner_.text(&line->collation);
  if (name == "cluster") return scanner_.text(&line->cluster);
  if ((name == "tables" || name == "follows" || name == "positions") && scanner_.take('[')) {
    std::vector<std::string>& texts = name == "tables"    ? line->tables
                                      : name == "follows" ? line->follows
                                                          : line->positions;
    for (Bytes text; scanner_.text(&text);) {
      texts.emplace_back(text);
      if (!scanner_.take(',')) break;
    }
    return scanner_.take(']');
  }
  scanner_.peek();
  const std::size_t begin = scanner_.at();
  if (!scanner_.skip()) return false;
  const Bytes value = scanner_.since(begin);
  if (name == "key") line->key = value;
  if (name == "row") line->row = value;
  if (name == "definition") line->definition = value;
  if (name == "former") line->former = value;
  if (name == "applied") line->applied = value == "true";
  std::uint64_t* number = name == "epoch"       ? &line->epoch
                          : name == "id"        ? &line->id
                          : name == "former_id" ? &line->former_id
                          : name == "current"   ? &line->current
                          : name == "time_ms"   ? &line->time_ms
                          : name == "durable"   ? &line->durable
                          : name == "increment" ? &line->increment
                          : name == "offset"    ? &line->offset
                                                : nullptr;
  std::int64_t n = 0;
  if (number == nullptr) return true;
  if (!parse_number(value, &n) || n < 0) return false;
  *number = static_cast<std::uint64_t>(n);
  return true;
}

}  // namespace ndb::apply
