#include "view/top.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

enum class Style { plain, soft, strong, warning, critical };

struct Line {
  std::string text;
  Style style = Style::plain;
};

constexpr bool begins_letter(char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }
std::size_t letters(std::string_view s) {
  return static_cast<std::size_t>(std::count_if(s.begin(), s.end(), begins_letter));
}

std::string cut(std::string s, std::size_t width) {
  if (width == 0 || letters(s) <= width) return s;
  std::size_t at = 0;
  for (std::size_t n = 0; at < s.size(); at++) {
    if (begins_letter(s[at]) && n++ == width - 1) break;
  }
  return s.substr(0, at) + "…";
}

std::string painted(const Line& l, std::size_t width, bool colour) {
  constexpr std::string_view kCodes[] = {"", "\x1b[2m", "\x1b[1m", "\x1b[33m", "\x1b[1;31m"};
  const std::string text = cut(l.text, width);
  if (!colour || l.style == Style::plain) return text;
  return std::string(kCodes[static_cast<std::size_t>(l.style)]) + text + "\x1b[0m";
}

std::string bars(const std::vector<std::uint64_t>& values) {
  constexpr const char* kBars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  const std::uint64_t most = std::max<std::uint64_t>(1, *std::max_element(values.begin(), values.end()));
  std::string s;
  for (const std::uint64_t v : values) s += kBars[v * 7 / most];
  return s;
}

std::string right(std::string s, std::size_t width) {
  const std::size_t n = letters(s);
  return n < width ? std::string(width - n, ' ') + s : s;
}
std::string left(std::string s, std::size_t width) {
  const std::size_t n = letters(s);
  return n < width ? s + std::string(width - n, ' ') : s;
}
std::string number(const std::optional<std::uint64_t>& n) { return n ? show_count(*n) : "-"; }
std::string time(const std::optional<std::uint64_t>& us) { return us && *us != 0 ? show_us(*us) : "-"; }

std::string node_line(const NodeStatus& n) {
  std::string memory = "-";
  if (n.memory_used && n.memory_total && *n.memory_total != 0)
    memory = fmt::format("{} %", *n.memory_used * 100 / *n.memory_total);
  std::string state = n.state == "in_sync" ? "serves" : n.state == "not_started" ? "waits" : n.state;
  if (!n.doing.empty()) state += ": " + n.doing;
  if (n.percent != 0) state += fmt::format(", {} %", n.percent);
  return right(std::to_string(n.id), 5) + right(n.group ? std::to_string(*n.group) : "-", 7) +
         right(number(n.reads_per_s), 11) + right(number(n.writes_per_s), 11) + right(time(n.read_p99_us), 11) +
         right(time(n.transaction_p99_us), 11) + right(memory, 8) + right(number(n.rows), 15) + "  " + state;
}

std::vector<Line> node_lines(const ClusterStatus& s, std::size_t most) {
  std::vector<const NodeStatus*> nodes;
  for (const NodeStatus& n : s.nodes) {
    if (n.data() && !n.disabled) nodes.push_back(&n);
  }
  std::stable_sort(nodes.begin(), nodes.end(), [](const NodeStatus* a, const NodeStatus* b) {
    return (a->state == "in_sync") < (b->state == "in_sync");
  });
  std::vector<Line> lines{
      {" NODE  GROUP    READS/S   WRITES/S   READ P99  TRANS P99  MEMORY           ROWS  STATE", Style::soft}};
  for (std::size_t i = 0; i < nodes.size(); i++) {
    if (most != 0 && lines.size() + 1 >= most && i + 1 < nodes.size()) {
      lines.push_back({fmt::format("and {} more data nodes", nodes.size() - i), Style::soft});
      break;
    }
    lines.push_back({node_line(*nodes[i]), nodes[i]->state == "in_sync" ? Style::plain : Style::warning});
  }
  return lines;
}

std::string job_line(const Job& j) {
  const std::uint64_t percent =
      j.rows_to_move == 0 ? 0 : std::min<std::uint64_t>(100, j.rows_moved * 100 / j.rows_to_move);
  std::string s = right(std::to_string(j.id), 5) + "  " + left(j.what(), 24);
  if (j.state != "running") return s + "  " + j.state;
  std::string bar;
  for (std::uint64_t i = 1; i <= 20; i++) bar += i * 5 <= percent ? "━" : "─";
  s += "  " + bar + right(std::to_string(percent), 4) + " %  " + (j.paused ? "paused" : j.phase);
  if (j.rows_per_s != 0) s += ", " + show_count(j.rows_per_s) + " rows/s";
  if (j.seconds_left != 0) s += ", " + show_seconds(static_cast<double>(j.seconds_left)) + " left";
  return s;
}

}  // namespace

std::vector<std::string> top_lines(const TopView& v, std::size_t width, std::size_t height, bool colour) {
  const ClusterStatus& s = v.status;
  std::vector<Line> head, tail;
  head.push_back({fmt::format("{}  version {}, configuration {}, answered by node {}", s.name, s.version, s.generation,
                              s.answering),
                  Style::strong});
  if (!v.trouble.empty()) head.push_back({v.trouble, Style::critical});
  for (const Finding& f : findings(s, {})) {
    const Style style = f.severity == Severity::info      ? Style::plain
                        : f.severity == Severity::warning ? Style::warning
                                                          : Style::critical;
    if (head.size() < 12) head.push_back({f.sentence + (f.advice.empty() ? "" : "; " + f.advice), style});
  }
  head.push_back({});
  for (const auto& [name, values] : {std::pair("rows read/s", &v.reads), std::pair("written/s", &v.writes)}) {
    if (values->empty()) continue;
    if (tail.empty()) tail.push_back({});
    tail.push_back({right(name, 12) + right(show_count(values->back()), 12) + "  " + bars(*values)});
  }
  bool first = true;
  for (const Job& j : v.jobs) {
    if (!j.running()) continue;
    if (std::exchange(first, false)) {
      tail.push_back({});
      tail.push_back({"  JOB  REORGANISATION", Style::soft});
    }
    tail.push_back({job_line(j)});
  }
  const std::size_t others = head.size() + tail.size();
  std::vector<Line> all = std::move(head);
  for (Line& l : node_lines(s, height == 0 ? 0 : std::max<std::size_t>(height > others ? height - others : 0, 3)))
    all.push_back(std::move(l));
  all.insert(all.end(), tail.begin(), tail.end());
  if (height != 0 && all.size() > height) all.resize(height);
  std::vector<std::string> out;
  for (const Line& l : all) out.push_back(painted(l, width, colour));
  return out;
}

}  // namespace ndb::view
