#include "view/top.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/text.h"
#include "view/figures.h"
#include "view/letters.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

enum class Style { plain, soft, strong, warning, critical };

struct Line {
  std::string text;
  Style style = Style::plain;
};

std::string painted(const Line& l, std::size_t width, bool colour) {
  constexpr std::string_view kCodes[] = {"", "\x1b[2m", "\x1b[1m", "\x1b[33m", "\x1b[1;31m"};
  const std::string text = shortened(l.text, width);
  if (!colour || l.style == Style::plain) return text;
  return std::string(kCodes[static_cast<std::size_t>(l.style)]) + text + "\x1b[0m";
}

// The newest `room` of them.
std::string bars(std::span<const std::uint64_t> values, std::size_t room) {
  constexpr const char* kBars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  values = values.last(std::min(values.size(), room));
  std::uint64_t most = 1;
  for (const std::uint64_t v : values) most = std::max(most, v);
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

// "1,234,567", or "1234k" and so on where that leaves no blank in a column of this width.
std::string number(const std::optional<std::uint64_t>& n, std::size_t width) {
  if (!n) return "-";
  std::string s = show_count(*n);
  std::uint64_t scaled = *n;
  for (const char* unit = "kMGTP"; s.size() >= width && *unit != 0; unit++) s = show_count(scaled /= 1000) + *unit;
  return s;
}
std::string time(const std::optional<std::uint64_t>& us) { return us && *us != 0 ? show_us(*us) : "-"; }

// The widths of the columns. The narrow layout fills 80 columns, and leaves what a node is doing to the findings.
struct TopLayout {
  std::size_t node, group, reads, writes, read_p99, transaction_p99, memory, rows;
  std::size_t job_name, job_bar;
  bool narrow;
};
constexpr TopLayout kWideTop{5, 7, 11, 11, 11, 11, 8, 15, 24, 20, false};
constexpr TopLayout kNarrowTop{4, 7, 9, 10, 10, 10, 6, 11, 16, 10, true};
constexpr std::size_t kWideTopFrom = 110;

std::string node_heading(const TopLayout& w) {
  return right("NODE", w.node) + right("GROUP", w.group) + right("READS/S", w.reads) + right("WRITES/S", w.writes) +
         right("READ P99", w.read_p99) + right("TRANS P99", w.transaction_p99) +
         right(w.narrow ? "MEM" : "MEMORY", w.memory) + right("PRIMARY", w.rows) + "  STATE";
}

std::string node_line(const NodeStatus& n, const TopLayout& w) {
  const std::optional<std::uint64_t> memory = memory_percent(n);
  std::string state = node_condition(n);
  if (!w.narrow && !n.doing.empty()) state += ": " + n.doing;
  if (!w.narrow && n.percent != 0) state += fmt::format(", {} %", n.percent);
  return right(std::to_string(n.id), w.node) + right(n.group ? std::to_string(*n.group) : "-", w.group) +
         right(number(n.reads_per_s, w.reads), w.reads) + right(number(n.writes_per_s, w.writes), w.writes) +
         right(time(n.read_p99_us), w.read_p99) + right(time(n.transaction_p99_us), w.transaction_p99) +
         right(memory ? fmt::format("{} %", *memory) : "-", w.memory) + right(number(n.rows, w.rows), w.rows) + "  " +
         state;
}

std::vector<Line> node_lines(const ClusterStatus& s, const TopLayout& layout, std::size_t most) {
  std::vector<const NodeStatus*> nodes;
  for (const NodeStatus& n : s.nodes) {
    if (n.data() && !n.disabled) nodes.push_back(&n);
  }
  std::stable_sort(nodes.begin(), nodes.end(),
                   [](const NodeStatus* a, const NodeStatus* b) { return a->serves() < b->serves(); });
  std::vector<Line> lines{{node_heading(layout), Style::soft}};
  for (std::size_t i = 0; i < nodes.size(); i++) {
    if (most != 0 && lines.size() + 1 >= most && i + 1 < nodes.size()) {
      lines.push_back({fmt::format("and {} more data nodes", nodes.size() - i), Style::soft});
      break;
    }
    lines.push_back({node_line(*nodes[i], layout), nodes[i]->serves() ? Style::plain : Style::warning});
  }
  return lines;
}

std::string job_line(const Job& j, const TopLayout& w) {
  const std::string name = shortened(j.what(), w.narrow ? w.job_name : 0);
  const std::string s = right(std::to_string(j.id), w.node) + "  " + left(name, w.job_name) + "  ";
  if (j.state != "running") return s + j.state;
  const std::uint64_t percent = percent_done(j);
  std::string bar;
  for (std::uint64_t i = 1; i <= w.job_bar; i++) bar += i * 100 <= percent * w.job_bar ? "━" : "─";
  return s + bar + right(std::to_string(percent), 4) + " %  " + job_activity(j) + job_speed(j);
}

// The busiest tables and fragments, in at most so many lines.
std::vector<Line> traffic_lines(const Load& load, std::size_t room) {
  constexpr std::size_t kName = 32, kFigure = 11, kHeadings = 4, kListed = 5;
  const std::size_t each = std::min(kListed, (room - std::min(room, kHeadings)) / 2);
  std::vector<Line> lines;
  const auto add = [&](const char* title, const auto& items, const auto& name_of_item) {
    if (each == 0 || items.empty()) return;
    lines.push_back({});
    lines.push_back({left(title, kName), Style::soft});
    for (const char* name : {"READS/S", "WRITES/S", "SCANNED/S", "WAITS/S"}) lines.back().text += right(name, kFigure);
    for (const auto& item : std::span(items).first(std::min(each, items.size()))) {
      lines.push_back({left(shortened(name_of_item(item), kName), kName)});
      item.per_s.with_fields([&](auto... n) { ((lines.back().text += right(number(n, kFigure), kFigure)), ...); });
    }
  };
  add("TABLE", load.tables, [](const Load::Table& t) { return t.name; });
  add("FRAGMENT", load.fragments, [](const Load::Fragment& f) {
    const std::string place = fmt::format(" #{}, node {}", f.fragment, f.node);
    return shortened(f.table, kName - place.size()) + place;
  });
  return lines;
}

void add_wrapped(std::vector<Line>* lines, std::string_view text, std::size_t width, Style style) {
  for (std::string& part : wrapped(text, width)) lines->push_back({std::move(part), style});
}

}  // namespace

std::vector<std::string> top_lines(const TopView& v, std::size_t width, std::size_t height, bool colour) {
  const ClusterStatus& s = v.status;
  const TopLayout& layout = width == 0 || width >= kWideTopFrom ? kWideTop : kNarrowTop;
  const std::size_t head_lines = height == 0 ? 36 : std::min<std::size_t>(12, height / 2);
  std::vector<Line> head, tail;
  head.push_back({fmt::format("{}  version {}, configuration {}, answered by node {}", s.name, s.version, s.generation,
                              s.answering),
                  Style::strong});
  if (!v.trouble.empty()) add_wrapped(&head, v.trouble, width, Style::critical);
  for (const Finding& f : findings(s, {})) {
    const Style style = f.severity == Severity::info      ? Style::plain
                        : f.severity == Severity::warning ? Style::warning
                                                          : Style::critical;
    if (head.size() < head_lines)
      add_wrapped(&head, f.sentence + (f.advice.empty() ? "" : "; " + f.advice), width, style);
  }
  head.push_back({});
  for (const auto& [name, values] : {std::pair("rows read/s", &v.reads), std::pair("written/s", &v.writes)}) {
    if (values->empty()) continue;
    if (tail.empty()) tail.push_back({});
    const std::string label = right(name, 12) + right(show_count(values->back()), 12) + "  ";
    tail.push_back({label + bars(*values, width == 0 ? values->size() : width - std::min(width, label.size()))});
  }
  bool first = true;
  for (const Job& j : v.jobs) {
    if (!j.running()) continue;
    if (std::exchange(first, false)) {
      tail.push_back({});
      tail.push_back({right("JOB", layout.node) + "  REORGANISATION", Style::soft});
    }
    add_wrapped(&tail, job_line(j, layout), width, Style::plain);
  }
  const std::size_t others = head.size() + tail.size();
  std::vector<Line> all = std::move(head);
  for (Line& l :
       node_lines(s, layout, height == 0 ? 0 : std::max<std::size_t>(height > others ? height - others : 0, 3)))
    all.push_back(std::move(l));
  all.insert(all.end(), tail.begin(), tail.end());
  if (height != 0 && all.size() > height) all.resize(height);
  for (Line& l : traffic_lines(s.activity.load, height == 0 ? SIZE_MAX : height - all.size()))
    all.push_back(std::move(l));
  std::vector<std::string> out;
  for (const Line& l : all) out.push_back(painted(l, width, colour));
  return out;
}

}  // namespace ndb::view
