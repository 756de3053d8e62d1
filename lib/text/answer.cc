#include "text/answer.h"

#include <algorithm>

#include "base/text.h"
#include "env/limits.h"

namespace ndb::text {

namespace {

constexpr std::size_t kEventsMax = 100'000;

// Digits alone, at most `most`.
bool read_length(std::string_view digits, std::size_t most, std::size_t* length) {
  std::int64_t n = 0;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos) return false;
  if (!parse_number(digits, &n) || static_cast<std::uint64_t>(n) > most) return false;
  *length = static_cast<std::size_t>(n);
  return true;
}

void read_lines(std::string_view lines, Answer* answer) {
  for (bool first = true; !lines.empty(); first = false) {
    const std::size_t end = std::min(lines.find('\n'), lines.size());
    const std::string_view line = trim(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 1, lines.size()));
    const std::size_t colon = line.find(':');
    if (first && !line.starts_with("result:")) {
      answer->header = line;
    } else if (colon != std::string_view::npos) {
      answer->values[std::string(trim(line.substr(0, colon)))] = trim(line.substr(colon + 1));
    }
  }
}

// Behind the answer to `dump events` stand as many events as it says, each with an empty line behind it.
GotAnswer read_events(std::string_view input, const Answer& answer, std::size_t* bytes) {
  std::size_t events = 0;
  const std::string& count = answer.value("events");
  if (!count.empty() && !read_length(count, kEventsMax, &events)) return GotAnswer::malformed;
  for (; events > 0; --events) {
    const std::size_t end = input.find("\n\n", *bytes);
    if (end == std::string_view::npos) return GotAnswer::nothing;
    *bytes = end + 2;
  }
  return GotAnswer::whole;
}

}  // namespace

std::string write_request(std::string_view command, const Keys& keys, std::string_view bulk) {
  std::string s(command);
  s += '\n';
  for (const auto& [key, value] : keys) s.append(key).append(": ").append(value).append("\n");
  if (bulk.empty()) return s + "\n";
  return s.append("Content-Length: ").append(std::to_string(bulk.size())).append("\n\n").append(bulk).append("\n");
}

const std::string& Answer::value(const std::string& key) const {
  static const std::string none;
  const auto i = values.find(key);
  return i == values.end() ? none : i->second;
}

Failure Answer::failure() const {
  if (header == "Authorization failed")
    return {Error::tls_failed,
            "the management server requires a certificate; --ndb-tls-search-path has none that this user can read"};
  const std::string& result = value("result");
  if (result.empty() || result == "Ok") return {};
  const std::size_t dash = result.find('-');
  std::size_t number = 0;
  if (dash != std::string::npos && read_length(std::string_view(result).substr(0, dash), UINT16_MAX, &number)) {
    return {static_cast<Error>(number), result.substr(dash + 1)};
  }
  return {Error::internal, result};
}

GotAnswer read_answer(std::string* input, Answer* answer) {
  const std::size_t head = input->find("\n\n");
  if (head == std::string::npos) {
    return input->size() > limits::kFrameBytesMax ? GotAnswer::malformed : GotAnswer::nothing;
  }
  Answer a;
  read_lines(std::string_view(*input).substr(0, head), &a);
  std::size_t end = head + 2;
  if (a.header == "dump events reply") {
    const GotAnswer got = read_events(*input, a, &end);
    if (got != GotAnswer::whole) return got;
    a.bulk = input->substr(head + 2, end - head - 2);
  }
  if (const std::string& length = a.value("Content-Length"); !length.empty()) {
    std::size_t bytes = 0;
    if (!read_length(length, limits::kFrameBytesMax, &bytes)) return GotAnswer::malformed;
    if (input->size() < end + bytes + 1) return GotAnswer::nothing;
    const std::string_view bulk = std::string_view(*input).substr(end, bytes);
    if (a.value("Content-Transfer-Encoding") != "base64") {
      a.bulk = bulk;
    } else if (!base64_decode(bulk, &a.bulk)) {
      return GotAnswer::malformed;
    }
    end += bytes + 1;
  }
  input->erase(0, end);
  *answer = std::move(a);
  return GotAnswer::whole;
}

}  // namespace ndb::text
