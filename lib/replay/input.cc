#include "replay/input.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/text.h"
#include "os/files.h"

namespace ndb::apply {

namespace {
constexpr std::size_t kReadBytes = 64u << 10, kLineBytesMax = 4u << 20;

// The members of rows come first.
constexpr std::pair<Bytes, Bytes Line::*> kTexts[] = {{"operation", &Line::operation},
                                                      {"table", &Line::table},
                                                      {"database", &Line::database},
                                                      {"collation", &Line::collation},
                                                      {"cluster", &Line::cluster},
                                                      {"change", &Line::change},
                                                      {"origin", &Line::origin},
                                                      {"storage", &Line::storage},
                                                      {"action", &Line::action},
                                                      {"file", &Line::file},
                                                      {"logfile_group", &Line::logfile_group},
                                                      {"previous_collation", &Line::previous_collation},
                                                      {"server_collation", &Line::server_collation},
                                                      {"comment", &Line::comment},
                                                      {"previous_server_collation", &Line::previous_server_collation},
                                                      {"previous_comment", &Line::previous_comment}};
constexpr std::pair<Bytes, Bytes Line::*> kObjects[] = {
    {"key", &Line::key},       {"row", &Line::row},           {"definition", &Line::definition},
    {"former", &Line::former}, {"previous", &Line::previous}, {"newest", &Line::newest}};
constexpr std::pair<Bytes, std::uint64_t Line::*> kNumbers[] = {{"epoch", &Line::epoch},
                                                                {"id", &Line::id},
                                                                {"former_id", &Line::former_id},
                                                                {"time_ms", &Line::time_ms},
                                                                {"durable", &Line::durable},
                                                                {"increment", &Line::increment},
                                                                {"offset", &Line::offset},
                                                                {"event", &Line::event},
                                                                {"origin_event", &Line::origin_event},
                                                                {"newest_event", &Line::newest_event}};
constexpr std::pair<Bytes, std::vector<std::string> Line::*> kLists[] = {
    {"tables", &Line::tables}, {"follows", &Line::follows}, {"positions", &Line::positions}, {"names", &Line::names}};
constexpr std::pair<Bytes, bool Line::*> kFlags[] = {{"applied", &Line::applied},
                                                     {"definitions", &Line::has_events},
                                                     {"implied", &Line::implied},
                                                     {"truncated_later", &Line::truncated_later}};

template <class Members, class Object>
auto* member_named(Bytes name, const Members& members, Object* object) {
  const auto found = std::ranges::find_if(members, [&](const auto& m) { return m.first == name; });
  return found == std::end(members) ? nullptr : &(object->*found->second);
}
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
    if (n == 0 && !buffer_.empty()) return {Error::bad_message, "the input ends in the middle of this line"};
    if (n == 0) return false;
    buffer_.append(more, static_cast<std::size_t>(n));
  }
  const Bytes text = Bytes(buffer_).substr(at_, end + 1 - at_);
  at_ = end + 1;
  if (!parse(text, line)) return {Error::bad_message, "it is not a JSON line of ndb-changes"};
  return true;
}

bool Input::parse(Bytes text, Line* line) {
  *line = {};
  scanner_.begin(text, 0);
  if (!scanner_.take('{')) return false;
  do {
    Bytes name;
    if (!scanner_.text(&name) || !scanner_.take(':') || !member(name, line)) return false;
  } while (scanner_.peek() == ',' && scanner_.take(','));
  const auto in_range = [](std::uint64_t n) { return n > 0 && n <= UINT16_MAX; };
  return scanner_.take('}') && scanner_.peek() == 0 && in_range(line->increment) && in_range(line->offset) &&
         !line->operation.empty();
}

bool Input::member(Bytes name, Line* line) {
  if (Bytes* text = member_named(name, kTexts, line)) return scanner_.text(text);
  if (auto* texts = member_named(name, kLists, line); texts != nullptr && scanner_.take('[')) {
    for (Bytes text; scanner_.peek() == '"';) {
      if (!scanner_.text(&text)) return false;
      texts->emplace_back(text);
      if (!scanner_.take(',')) break;
    }
    return scanner_.take(']');
  }
  scanner_.peek();
  const std::size_t begin = scanner_.at();
  if (!scanner_.skip()) return false;
  const Bytes value = scanner_.since(begin);
  if (Bytes* object = member_named(name, kObjects, line)) return *object = value, true;
  std::uint64_t* number = member_named(name, kNumbers, line);
  if (number == nullptr) number = member_named(name, meta::kDiskSizes, &line->sizes);
  if (bool* flag = number == nullptr ? member_named(name, kFlags, line) : nullptr) *flag = value == "true";
  std::int64_t n = 0;
  if (number == nullptr) return true;
  if (!parse_number(value, &n) || n < 0) return false;
  *number = static_cast<std::uint64_t>(n);
  return true;
}

}  // namespace ndb::apply
