#include "view/map.h"

#include <algorithm>

#include "base/text.h"
#include "env/limits.h"
#include "view/json_value.h"
#include "view/letters.h"
#include "view/svg.h"

namespace ndb::view {

namespace {

// In buckets of average size. Those that the table really has stand for shares that differ only by chance, so that
// tables with even rows share a line.
std::map<GroupId, std::uint64_t> read_shares(const JsonValue& v) {
  constexpr std::uint64_t kChanceBuckets = limits::kBuckets / 64;
  std::uint64_t rows = 0;
  for (const JsonValue& s : v.items) rows += s["rows"].number();
  std::map<GroupId, std::uint64_t> nominal, real;
  bool differs = false;
  for (const JsonValue& s : v.items) {
    const auto group = static_cast<GroupId>(s["group"].number());
    nominal[group] = s["buckets"].number();
    if (rows == 0) continue;
    real[group] = (s["rows"].number() * limits::kBuckets + rows - 1) / rows;
    differs |= std::max(real[group], nominal[group]) - std::min(real[group], nominal[group]) > kChanceBuckets;
  }
  return differs ? real : nominal;
}

std::uint64_t share_of(const std::map<GroupId, std::uint64_t>& all, GroupId group) {
  const auto i = all.find(group);
  return i == all.end() ? 0 : i->second;
}

std::string percent(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0 || part == 0) return "0";
  const std::uint64_t n = (part * 100 + whole / 2) / whole;
  return n == 0 ? "<1" : std::to_string(n);
}

std::uint64_t sum(const std::map<GroupId, std::uint64_t>& all) {
  std::uint64_t n = 0;
  for (const auto& [group, buckets] : all) n += buckets;
  return n;
}

// "ips, bank and 3 more". The first name is always there, and the last words come on top of `width`.
std::string names_of(const ClusterMap::Row& row, std::size_t width, bool shorten) {
  std::string s;
  std::size_t shown = 0;
  for (const std::string& name : row.tables) {
    if (shown != 0 && letters(s) + letters(name) + 2 > width) break;
    s += (s.empty() ? "" : ", ") + shortened(name, shorten ? width : 0);
    shown++;
  }
  if (shown < row.tables.size()) s += fmt::format(" and {} more", row.tables.size() - shown);
  return s;
}

}  // namespace

bool ClusterMap::moves() const {
  return std::any_of(rows.begin(), rows.end(), [](const Row& r) { return r.moves(); });
}

Result<ClusterMap> parse_map(std::string_view json) {
  auto v = JsonValue::parse(json);
  if (!v) return v.failure();
  ClusterMap m;
  m.left_out = (*v)["left_out"].number();
  for (const JsonValue& g : (*v)["groups"].items) {
    ClusterMap::Group& group = m.groups.emplace_back();
    group.id = static_cast<GroupId>(g["id"].number());
    for (const JsonValue& n : g["members"].items) group.members.push_back(static_cast<NodeId>(n.number()));
  }
  for (const JsonValue& t : (*v)["tables"].items) {
    ClusterMap::Row row{{t["name"].text}, read_shares(t["now"]), read_shares(t["after"])};
    const auto same = std::find_if(m.rows.begin(), m.rows.end(),
                                   [&](const auto& r) { return r.now == row.now && r.after == row.after; });
    if (same == m.rows.end())
      m.rows.push_back(std::move(row));
    else
      same->tables.push_back(t["name"].text);
  }
  return m;
}

std::string map_text(const ClusterMap& m) {
  std::vector<std::vector<std::string>> cells{{"TABLE"}};
  for (const auto& g : m.groups) cells[0].push_back(fmt::format("GROUP {} ({})", g.id, node_list(g.members)));
  for (const ClusterMap::Row& row : m.rows) {
    std::vector<std::string>& line = cells.emplace_back();
    line.push_back(names_of(row, 40, false));
    const std::uint64_t all = sum(row.now);
    for (const auto& g : m.groups) {
      const std::string now = percent(share_of(row.now, g.id), all), after = percent(share_of(row.after, g.id), all);
      line.push_back(now == after ? now + " %" : now + " % -> " + after + " %");
    }
  }
  std::string out;
  for (const auto& line : cells) {
    for (std::size_t i = 0; i < line.size(); i++) {
      std::size_t width = 0;
      for (const auto& other : cells) width = std::max(width, other[i].size());
      out += line[i];
      if (i + 1 < line.size()) out.append(width - line[i].size() + 2, ' ');
    }
    out += '\n';
  }
  if (m.rows.empty()) out += "there are no tables\n";
  if (m.left_out != 0) out += fmt::format("and {} more tables; name those that you want to see\n", m.left_out);
  return out;
}

std::string map_svg(const ClusterMap& m, bool alone) {
  // Names have a line of their own above their bars. Two node groups fit the screen of a phone.
  constexpr double kColumn = 176, kTrack = 84, kHead = 48, kNames = 18, kRow = 30, kLetter = 8, kMore = 100;
  const double margin = alone ? 16 : 0;
  const bool moves = m.moves();
  Svg svg;
  const double right = margin + kColumn * static_cast<double>(std::max<std::size_t>(m.groups.size(), 2));
  const auto name_letters = static_cast<std::size_t>((right - margin - kMore) / kLetter);
  for (std::size_t i = 0; i < m.groups.size(); i++) {
    const double x = margin + kColumn * static_cast<double>(i);
    svg.text(x, margin + 10, fmt::format("node group {}", m.groups[i].id), "ink strong");
    svg.text(x, margin + 26, node_list(m.groups[i].members));
  }
  double y = margin + kHead - 12;
  for (const ClusterMap::Row& row : m.rows) {
    svg.line(margin, y, right, y);
    svg.text(margin, y + 19, names_of(row, name_letters, true), "ink");
    y += kNames;
    const auto all = static_cast<double>(std::max<std::uint64_t>(sum(row.now), 1));
    for (std::size_t i = 0; i < m.groups.size(); i++) {
      const GroupId g = m.groups[i].id;
      const double x = margin + kColumn * static_cast<double>(i);
      const std::uint64_t now = share_of(row.now, g), after = share_of(row.after, g);
      svg.rectangle(x, y + 9, kTrack, 11, "band");
      const double now_width = kTrack * static_cast<double>(now) / all,
                   after_width = kTrack * static_cast<double>(after) / all;
      if (now != 0) svg.rectangle(x, y + 9, now_width, moves && row.moves() ? 5 : 11, moves ? "bar" : "accent");
      if (moves && after != 0)
        svg.rectangle(x, y + (row.moves() ? 15 : 9), after_width, row.moves() ? 5 : 11, row.moves() ? "accent" : "bar");
      const std::string a = percent(now, sum(row.now)), b = percent(after, sum(row.now));
      svg.text(x + kTrack + 8, y + 19, a == b ? a + " %" : a + " → " + b + " %", a == b ? "soft" : "ink");
    }
    y += kRow;
  }
  svg.line(margin, y, right, y);
  if (m.left_out != 0) svg.text(margin, y += 20, fmt::format("and {} more tables", m.left_out));
  if (moves) {
    svg.rectangle(margin, y + 18, 12, 5, "bar").text(margin + 18, y + 24, "now");
    svg.rectangle(margin + 54, y + 18, 12, 5, "accent").text(margin + 72, y + 24, "after the reorganisation");
    y += 32;
  }
  return svg.done(right + margin, y + margin + 4, "Share of each table's rows in each node group", alone);
}

}  // namespace ndb::view
