// What NDB's clients ask of data nodes: `dump events` (REPORT ..) and `dump state` (DUMP ..), answered from reports
// that the nodes have sent anyway.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "env/limits.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

// "1,3-5" or "1 3"; empty when a word is none, or when there are more words than nodes.
std::set<NodeId> read_nodes(std::string_view words) {
  if (words.size() > limits::kNodeIdMax * sizeof "255-255") return {};
  std::set<NodeId> ids;
  for (std::string_view word : split_words(words, " \t,")) {
    const std::size_t dash = word.find('-');
    std::int64_t first = 0, last = 0;
    if (!parse_number(word.substr(0, dash), &first)) return {};
    if (dash == std::string_view::npos) last = first;
    if (dash != std::string_view::npos && !parse_number(word.substr(dash + 1), &last)) return {};
    if (first < 1 || last < first || last > limits::kNodeIdMax) return {};
    for (std::int64_t id = first; id <= last; ++id) ids.insert(static_cast<NodeId>(id));
  }
  return ids;
}

// The data nodes that are connected, or those of `wanted` among them.
std::vector<NodeId> reporting_nodes(const Context& context, const std::set<NodeId>& wanted) {
  std::vector<NodeId> ids;
  for (const auto& [id, node] : context.seen->nodes) {
    if (node.type != meta::NodeType::data || !connected(context, node)) continue;
    if (wanted.empty() || wanted.contains(id)) ids.push_back(id);
  }
  return ids;
}

std::vector<stock::Body> memory_of(const Context& context, NodeId id) {
  const control::Leader::Report* report = context.leader.report(id);
  if (report == nullptr) return {};
  const std::uint64_t total = report->last.memory_total / limits::kPageBytes;
  const std::uint64_t used = (report->last.memory_used + limits::kPageBytes - 1) / limits::kPageBytes;
  // rows; indexes, which lie in the same memory here
  return {stock::memory_usage(used, total, stock::kRows), stock::memory_usage(0, total, stock::kIndexes)};
}

stock::Body backup_of(const Context& context, NodeId id) {
  const meta::Backup* running = context.seen->running_backup();
  const control::Leader::Report* report = context.leader.report(id);
  if (running == nullptr || report == nullptr || report->last.backup.backup != running->id)
    return stock::backup_status(0, 0, 0, 0, 0);
  const wire::BackupProgress& p = report->last.backup;
  return stock::backup_status(context.options.node, running->id, p.rows, p.changes, p.bytes);
}

}  // namespace

void dump_events(Context& context, Session& s, const Request& r) {
  const auto type = r.number("type");
  const std::set<NodeId> wanted = read_nodes(r.text("nodes"));
  std::string wrong;
  if (type != stock::kMemoryUsage && type != stock::kBackupStatus && type != stock::kSavedEvent)
    wrong = fmt::format("ndb_logevent_type {} not supported", type);
  else if (wanted.empty() && !r.text("nodes").empty())
    wrong = fmt::format("invalid nodes: '{:.200}'", r.text("nodes"));
  if (!wrong.empty()) {
    context.answer(s, Reply(reply_header(r)).key("result", wrong).done());
    return;
  }
  std::string blocks;
  std::size_t count = 0;
  auto add = [&](const stock::Body& body, NodeId node) {
    blocks += stock::block(body, 0, node);
    ++count;
  };
  if (type == stock::kSavedEvent) {
    for (const EventRecord& e : context.log.events()) {
      if (e.severity == env::Severity::debug) continue;
      if (!wanted.empty() && !wanted.contains(e.node)) continue;
      add(stock::saved(e.number, e.when_s, e.text), e.node != 0 ? e.node : context.options.node);
    }
  } else {
    for (NodeId id : reporting_nodes(context, wanted)) {
      if (type == stock::kBackupStatus) add(backup_of(context, id), id);
      if (type != stock::kMemoryUsage) continue;
      for (const stock::Body& body : memory_of(context, id)) add(body, id);
    }
  }
  context.answer(s, Reply(reply_header(r)).ok().key("events", count).done() + blocks);
}

// Of NDB's developer codes, only 1000 is supported: it writes memory usage into the cluster log.
void dump_state(Context& context, Session& s, const Request& r) {
  constexpr std::string_view kMemoryIntoLog = "1000";
  const meta::Node* node = node_of(context, r, "node");
  std::string wrong;
  if (node == nullptr || node->type != meta::NodeType::data)
    wrong = "no data node with id " + std::string(r.text("node"));
  else if (!connected(context, *node))
    wrong = "5030-no contact with node " + std::string(r.text("node"));
  else if (r.text("args") != kMemoryIntoLog)
    wrong = "5001-nodes here support only dump code 1000 (memory usage), not '" + std::string(r.text("args")) + "'";
  if (!wrong.empty()) {
    context.answer(s, Reply(reply_header(r)).key("result", wrong).done());
    return;
  }
  if (const control::Leader::Report* report = context.leader.report(node->id)) {
    const std::uint64_t total = report->last.memory_total, used = report->last.memory_used;
    context.log.add(env::Severity::info, kStatistics, node->id,
                    fmt::format("node {} uses {}% ({} bytes of {}) of its memory", node->id,
                                total == 0 ? 0 : used * 100 / total, used, total),
                    memory_of(context, node->id).front());
  }
  context.answer(s, Reply(reply_header(r)).ok().done());
}

}  // namespace ndb::mgmt
