#include "mgmt/backup_watch.h"

#include "base/text.h"
#include "meta/backup_order.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {
namespace {

constexpr Time kWatchEvery = 5 * kSecond;
constexpr Time kWatchAsksAgain = 200 * kMillisecond;  // a node keeps the result of its search for 500 ms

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
  if (*newest == backup_) return;
  backup_ = *newest;
  request_ = context.orders.next_request++;
  holders_.clear();
  for (const auto& [id, incarnation] : backup_.writers) holders_[id] = {};
}

void BackupWatch::step(Context& context) {
  if (context.seen->feature_level < meta::kLevelWithAnyBackupIds) return;  // older nodes do not know the question
  if (version_ != context.seen->version) choose_backup(context);
  for (auto& [id, holder] : holders_) {
    const meta::Node* node = context.seen->node(id);
    if (node == nullptr || node->disabled) {
      holder = {0, backup_.options.directory.empty()};  // other nodes serve its parts in a shared directory
    } else if (node->state != meta::NodeState::in_sync) {
      holder.ask_at = 0;
    } else {
      if (context.now >= holder.ask_at) {
        order_report(context, id, request_, fmt::format("backup {} size {}", backup_.id, backup_.options.directory));
        holder.ask_at = context.now + kWatchAsksAgain;
      }
      context.out->wake_at(holder.ask_at);
    }
  }
}

void BackupWatch::on_report(Time now, NodeId node, std::uint32_t request, std::string_view text) {
  if (request != request_ || !holders_.contains(node)) return;
  constexpr std::string_view kSize = "backup_bytes=";
  if (std::int64_t bytes = 0; text.starts_with(kSize) && parse_number(text.substr(kSize.size()), &bytes)) {
    holders_[node] = {now + kWatchEvery, bytes == 0, static_cast<std::uint64_t>(bytes)};
  } else if (text.starts_with("backup_files=")) {  // from release 1.2
    holders_[node] = {now + kWatchEvery, text == "backup_files=0\n"};
  }
}

std::vector<NodeId> BackupWatch::missing_parts() const {
  std::vector<NodeId> nodes;
  for (const auto& [id, holder] : holders_) {
    if (holder.lacks_files) nodes.push_back(id);
  }
  if (!nodes.empty()) return nodes;
  std::uint64_t bytes = 0;  // the catalog knows only the sum, so any writer may be the one
  for (const auto& [id, holder] : holders_) {
    if (holder.bytes == 0) return {};
    bytes += holder.bytes;
    nodes.push_back(id);
  }
  if (bytes >= backup_.bytes) nodes.clear();
  return nodes;
}

}  // namespace ndb::mgmt
