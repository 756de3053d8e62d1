#include "mgmt/table_sizes.h"

#include "base/text.h"
#include "meta/names.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kSizedFragments = 512;  // in one question
constexpr Time kSizesPatience = kSecond, kSizesPause = 100 * kMillisecond;

// The primary, or else a replica that has the same rows.
const Replica* complete_replica(const Replicas& replicas, FragmentId f) {
  const Replica* found = nullptr;
  for (auto r = replicas.lower_bound({f, 0}); r != replicas.end() && r->first.first == f; ++r) {
    if (r->second.role == "primary" || (found == nullptr && r->second.role != "joining")) found = &r->second;
  }
  return found;
}

}  // namespace

void TableSizes::step(Context& context) {
  if (asked_with_ && (missing_.empty() || context.now >= next_)) {
    take_answers(*context.seen);
    next_ = context.now + (next_table_ == 0 ? limits::kStatisticsEvery : kSizesPause);
  }
  if (context.now >= next_) ask(context);
  context.out->wake_at(next_);
}

void TableSizes::ask(Context& context) {
  const meta::Catalog& c = *context.seen;
  next_ = context.now + kSizesPatience;
  if (next_table_ == 0) std::erase_if(sizes_, [&](const auto& s) { return c.table(s.first) == nullptr; });
  std::string order = "tables";
  for (std::size_t fragments = 0; next_table_ < c.next_table && fragments < kSizedFragments; next_table_++) {
    const meta::Table* t = c.table(next_table_);
    if (t == nullptr) continue;
    // A node passes over all buckets for each fragment of a table that moves.
    constexpr std::size_t kMovingWeight = 16;
    fragments += t->distribution.groups.size() * (t->distribution.next.empty() ? 1 : kMovingWeight);
    order += fmt::format(" {}", t->id);
    answers_[t->id];
  }
  if (next_table_ >= c.next_table) next_table_ = 0;
  if (answers_.empty()) return;
  asked_with_ = context.seen;
  request_ = context.orders.next_request++;
  for (const auto& [id, node] : c.nodes) {
    if (node.group != kNoGroup && order_report(context, id, request_, order)) missing_.insert(id);
  }
}

void TableSizes::on_report(NodeId node, std::uint32_t request, std::string_view text) {
  if (request == request_ && missing_.erase(node) != 0) read_replicas(text, node, &answers_);
}

void TableSizes::take_answers(const meta::Catalog& catalog) {
  for (const auto& [id, replicas] : answers_) {
    const meta::Table* t = catalog.table(id);
    // The nodes may have answered in different phases, in which a row counts in different fragments.
    if (t == nullptr || t->distribution.phase != asked_with_->table(id)->distribution.phase) continue;
    const std::vector<GroupId>& groups = t->distribution.groups;
    Size sum;
    bool complete = true;
    for (std::size_t f = 0; f < groups.size(); f++) {
      if (groups[f] == kNoGroup) continue;
      const Replica* r = complete_replica(replicas, static_cast<FragmentId>(f));
      complete = r != nullptr;
      if (!complete) break;
      const double share = r->rows == 0 ? 1 : 1 - static_cast<double>(r->surplus) / static_cast<double>(r->rows);
      sum.rows += r->rows - r->surplus;
      sum.bytes += static_cast<std::uint64_t>(static_cast<double>(r->bytes + r->disk_bytes) * share);
    }
    if (complete)
      sizes_[id] = sum;
    else
      sizes_.erase(id);
  }
  asked_with_.reset();
  missing_.clear();
  answers_.clear();
}

std::vector<view::StatusPage::Table> TableSizes::of_tables(const meta::Catalog& catalog) const {
  std::map<TableId, std::uint64_t> hidden_bytes;
  for (const auto& [id, size] : sizes_) {
    const meta::Table* t = catalog.table(id);
    if (t != nullptr && t->owner != 0) hidden_bytes[t->owner] += size.bytes;
  }
  std::vector<view::StatusPage::Table> tables;
  for (const auto& [id, t] : catalog.tables) {
    if (t->owner != 0) continue;
    view::StatusPage::Table& table = tables.emplace_back();
    table.name = meta::full_name(*t);
    const auto size = sizes_.find(id);
    if (size == sizes_.end()) continue;
    table.rows = size->second.rows;
    table.bytes = size->second.bytes + hidden_bytes[id];
  }
  return tables;
}

}  // namespace ndb::mgmt
