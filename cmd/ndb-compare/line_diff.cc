#include "line_diff.h"

#include <algorithm>
#include <ranges>
#include <span>

namespace ndb::compare {

namespace {

constexpr std::size_t kDiffCellsMax = 1 << 24;

using LineSpan = std::span<const std::string>;

Lines single_lines(const Lines& texts) {
  Lines lines;
  for (const std::string& text : texts) {
    for (const auto line : std::views::split(text, '\n')) lines.emplace_back(line.begin(), line.end());
  }
  return lines;
}

// The places of the lines of a longest common subsequence. Very long texts count as having none.
std::vector<std::pair<std::size_t, std::size_t>> common_lines(LineSpan first, LineSpan second) {
  if (first.size() * second.size() > kDiffCellsMax) return {};
  std::vector longest(first.size() + 1, std::vector<std::uint32_t>(second.size() + 1));  // from these places on
  for (std::size_t i = first.size(); i-- > 0;) {
    for (std::size_t j = second.size(); j-- > 0;)
      longest[i][j] =
          first[i] == second[j] ? longest[i + 1][j + 1] + 1 : std::max(longest[i + 1][j], longest[i][j + 1]);
  }
  std::vector<std::pair<std::size_t, std::size_t>> common;
  for (std::size_t i = 0, j = 0; longest[i][j] > 0;) {
    if (first[i] == second[j])
      common.emplace_back(i++, j++);
    else if (longest[i + 1][j] >= longest[i][j + 1])
      i++;
    else
      j++;
  }
  return common;
}

void drop_common_ends(LineSpan& first, LineSpan& second) {
  const auto have_lines = [&] { return !first.empty() && !second.empty(); };
  while (have_lines() && first.front() == second.front()) {
    first = first.subspan(1);
    second = second.subspan(1);
  }
  while (have_lines() && first.back() == second.back()) {
    first = first.first(first.size() - 1);
    second = second.first(second.size() - 1);
  }
}

}  // namespace

Lines changed_lines(const Lines& first, const Lines& second) {
  const Lines all_old = single_lines(first);
  const Lines all_new = single_lines(second);
  LineSpan old_lines = all_old;
  LineSpan new_lines = all_new;
  drop_common_ends(old_lines, new_lines);
  auto common = common_lines(old_lines, new_lines);
  common.emplace_back(old_lines.size(), new_lines.size());

  Lines changed;
  std::size_t i = 0;
  std::size_t j = 0;
  for (const auto& [old_place, new_place] : common) {
    for (; i < old_place; i++) changed.push_back("< " + old_lines[i]);
    for (; j < new_place; j++) changed.push_back("> " + new_lines[j]);
    i++;
    j++;
  }
  return changed;
}

}  // namespace ndb::compare
