#include "mgmt/backup_watch.h"

#include "base/text.h"
#include "meta/backup_order.h"
#include "meta/members.h"
#include "meta/protection.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {
namespace {

constexpr Time kWatchEvery = 5 * kSecond;
constexpr Time kWatchAsksAgain = 200 * kMillisecond;  // a node keeps the result of its search for 500 ms

// "1:700 2:690"
std::map<NodeId, std::uint64_t> parse_part_sizes(std::string_view text) {
  std::map<NodeId, std::uint64_t> sizes;
  const std::vector<std::string_view> words = split_words(text, ": ");
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    std::int64_t writer = 0, bytes = 0;
    if (!parse_number(words[i], &writer) || !parse_number(words[i + 1], &bytes)) continue;
    if (writer > 0 && writer <= limits::kNodeIdMax && bytes > 0)
      sizes[static_cast<NodeId>(writer)] = static_cast<std::uint64_t>(bytes);
  }
  return sizes;
}

}  // namespace

void BackupWatch::choose_backup(Context& context) {
  version_ = context.seen->version;
  const meta::Backup none;
  const meta::Backup* newest = &none;
  for (const meta::Backup* b : meta::backups_by_age(*context.seen)) {
    if (b->state != meta::BackupState::done) continue;
    const bool has_full = newest != &none && newest->tables.empty();
    if (b->tables.empty() || !has_full) newest = b;
  }
  const bool asks_for_all_parts = context.seen->feature_level >= meta::kLevelWithCopiedParts;
  goes_to_remote_ = std::ranges::any_of(protection_of(*context.seen).copies, [&](const meta::Copy& copy) {
    if (copy.remote.empty() || copy.backup != newest->id) return false;
    return copy.is_good() || copy.state == meta::CopyState::awaited;
  });
  const meta::Copy* own = protection_of(*context.seen).copy({}, newest->id);
  const bool is_verified = own != nullptr && own->epoch == newest->epoch && own->state == meta::CopyState::verified;
  if (!is_verified || *newest != backup_) copied_by_ = kNever;
  if (is_verified) copied_by_ = std::min(copied_by_, context.now + 2 * kWatchEvery);
  if (view_ != context.seen->view) ask_at_.clear();
  view_ = context.seen->view;
  if (*newest == backup_ && asks_for_all_parts == asks_for_all_parts_) return;
  backup_ = *newest;
  asks_for_all_parts_ = asks_for_all_parts;
  request_ = context.orders.next_request++;
  patient_until_ = context.now + kWatchEvery;
  holdings_.clear();
  ask_at_.clear();
}

void BackupWatch::ask(Context& context, const meta::Node& node) {
  Holding& holding = holdings_[node.id];
  const bool is_in_sync = node.state == meta::NodeState::in_sync;
  holding.serves = is_in_sync && node.group != kNoGroup && !is_leaving(*context.seen, node);
  holding.group = node.group;
  holding.is_awaited = is_in_sync && !holding.bytes && context.now < patient_until_;
  if (!is_in_sync) return;
  Time& ask_at = ask_at_[node.id];
  if (context.now >= ask_at) {
    const char* question = asks_for_all_parts_ ? "parts" : "size";
    const std::string order = fmt::format("backup {} {} {}", backup_.id, question, backup_.options.directory);
    order_report(context, node.id, request_, order);
    ask_at = context.now + kWatchAsksAgain;
  }
  context.out->wake_at(ask_at);
}

void BackupWatch::step(Context& context) {
  const meta::Catalog& catalog = *context.seen;
  if (version_ != catalog.version) choose_backup(context);
  if (backup_.id == 0) return;
  const auto has_left = [&](NodeId id) { return catalog.node(id) == nullptr || catalog.node(id)->disabled; };
  std::erase_if(holdings_, [&](const auto& holding) { return has_left(holding.first); });
  for (const auto& [writer, incarnation] : backup_.writers) {
    // Other nodes serve its parts in a shared directory.
    if (has_left(writer) && backup_.options.directory.empty()) holdings_[writer].bytes.emplace();
  }
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type != meta::NodeType::data || node.disabled) continue;
    if (asks_for_all_parts_ || backup_.writers.contains(id)) ask(context, node);
  }
}

void BackupWatch::on_report(Time now, NodeId node, std::uint32_t request, std::string_view text) {
  if (request != request_ || !holdings_.contains(node)) return;
  constexpr std::string_view kParts = "backup_parts=", kSize = "backup_bytes=";
  Holding& holding = holdings_[node];
  if (text.starts_with(kParts)) {
    holding.bytes = parse_part_sizes(text.substr(kParts.size()));
  } else if (text.starts_with(kSize)) {
    holding.bytes = parse_part_sizes(fmt::format("{}:{}", node, text.substr(kSize.size())));
  } else {
    return;
  }
  holding.is_awaited = false;
  ask_at_[node] = now + kWatchEvery;
}

std::vector<NodeId> BackupWatch::sole_holders(Time now) const {
  if (now < copied_by_ || !asks_for_all_parts_) return {};
  if (goes_to_remote_ || !backup_.options.directory.empty()) return {};
  return mgmt::sole_holders(backup_, holdings_);
}

std::vector<NodeId> BackupWatch::missing_parts() const {
  const bool needs_one_view = asks_for_all_parts_ && !backup_.options.directory.empty() && !goes_to_remote_;
  return needs_one_view ? unseen_writers(backup_, holdings_) : lost_writers(backup_, holdings_);
}

}  // namespace ndb::mgmt
