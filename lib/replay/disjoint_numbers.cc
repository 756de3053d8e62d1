#include "replay/disjoint_numbers.h"

#include <algorithm>
#include <utility>

#include "admin/config.h"
#include "base/text.h"
#include "store/long_value.h"

namespace ndb::apply {

namespace {

bool is_numbered(const meta::Table& t) { return std::ranges::any_of(t.columns, &meta::Column::auto_increment); }

meta::Numbering other_half(meta::Numbering n) { return {2, static_cast<std::uint16_t>(n.offset % 2 + 1)}; }

std::string assignments(meta::Numbering n) {
  return fmt::format("{}={} {}={}", meta::kIncrementParameter, n.increment, meta::kOffsetParameter, n.offset);
}

}  // namespace

DisjointNumbers::DisjointNumbers(admin::Client& tool, client::Cluster& cluster, const Line& start)
    : tool_(tool), cluster_(cluster), takes_odd_(hex(cluster.catalog()->cluster_id) < start.cluster) {
  hear(start);
}

void DisjointNumbers::hear(const Line& line) {
  source_ = {static_cast<std::uint16_t>(line.increment), static_cast<std::uint16_t>(line.offset)};
}

Failure DisjointNumbers::admit(const meta::Table& t) { return is_numbered(t) ? require(t.name, true) : Failure{}; }

void DisjointNumbers::note_insert(const meta::Table& t) {
  if (inserted_.empty() && is_numbered(t)) inserted_ = t.name;
}

Failure DisjointNumbers::end_epoch(const Line& line) {
  hear(line);
  return inserted_.empty() ? Failure{} : require(std::exchange(inserted_, {}), false);
}

// It keeps what either cluster has chosen, if it can.
meta::Numbering DisjointNumbers::own_half() const {
  if (own().increment == 2) return own();
  if (source_.increment == 2) return other_half(source_);
  return {2, static_cast<std::uint16_t>(takes_odd_ ? 1 : 2)};
}

Failure DisjointNumbers::require(const std::string& table, bool source_may_follow) {
  if (!own().overlaps(source_)) return {};
  cluster_.refresh();
  if (own() == meta::Numbering{} && (source_ == meta::Numbering{} || source_.increment == 2)) {
    const auto numbered = has_numbered_rows();
    if (!numbered) return numbered.failure();
    if (const Failure f = *numbered ? Failure{} : take_half())
      tool_.note("warning: this cluster cannot choose its AUTO_INCREMENT numbers: " + f.sentence());
  }
  const bool awaits_source = source_may_follow && source_ == meta::Numbering{} && own().increment > 1;
  return awaits_source || !own().overlaps(source_) ? Failure{} : refusal(table);
}

Result<bool> DisjointNumbers::has_numbered_rows() {
  const auto catalog = cluster_.catalog();
  for (const auto& [id, t] : catalog->tables) {
    if (t->owner != 0 || t->side == 0 || !is_numbered(*t)) continue;
    const auto table = cluster_.known_table(t->name);
    std::string counter;
    auto found = table ? cluster_.read(table->side(), store::side_key(0, 0), &counter) : table.failure();
    if (found ? *found : found.error() != Error::no_such_table) return found;
  }
  return false;
}

// It leaves values alone that the operator has written.
Failure DisjointNumbers::take_half() {
  const auto present = admin::read_config(tool_);
  if (!present) return present.failure();
  config::Config next = present->config;
  const meta::Numbering half = own_half();
  if (!next.system.emplace(meta::kIncrementParameter, std::to_string(half.increment)).second ||
      !next.system.emplace(meta::kOffsetParameter, std::to_string(half.offset)).second)
    return {};
  const auto reply = tool_.change("ndb apply config",
                                  {{"expect_generation", std::to_string(present->generation)},
                                   {"who", admin::who_am_i()},
                                   {"source", "ndb-apply"},
                                   {"message", "two clusters write to each other"}},
                                  {}, admin::next_text(*present, next));
  if (!reply) return reply.failure();
  tool_.note(fmt::format("this cluster now has {}; if you keep its configuration in a file, add them to [system]",
                         assignments(half)));
  return cluster_.wait_for(std::strtoull(reply->value("version").c_str(), nullptr, 10));
}

Failure DisjointNumbers::refusal(const std::string& table) const {
  return {
      Error::illegal_change,
      fmt::format("table '{}' has AUTO_INCREMENT, and both clusters can give out the same numbers; run 'ndb-config "
                  "set {}' for the source and 'ndb-config set {}' for this cluster, then start both directions again",
                  table, assignments(other_half(own_half())), assignments(own_half()))};
}

}  // namespace ndb::apply
