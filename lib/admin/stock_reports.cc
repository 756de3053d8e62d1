#include "admin/stock_reports.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::admin {

std::uint64_t NodeEvent::number(const char* field) const {
  const auto i = fields.find(field);
  return i == fields.end() ? 0 : std::strtoull(i->second.c_str(), nullptr, 10);
}

std::vector<NodeEvent> read_node_events(std::string_view blocks) {
  std::vector<NodeEvent> events;
  while (!blocks.empty()) {
    const std::size_t end = std::min(blocks.find("\n\n"), blocks.size());
    std::string_view block = blocks.substr(0, end);
    blocks.remove_prefix(std::min(end + 2, blocks.size()));
    NodeEvent e;
    while (!block.empty()) {
      const std::size_t eol = std::min(block.find('\n'), block.size());
      const std::string_view line = block.substr(0, eol);
      block.remove_prefix(std::min(eol + 1, block.size()));
      const std::size_t equal = line.find('=');
      if (equal != std::string_view::npos) e.fields.emplace(line.substr(0, equal), line.substr(equal + 1));
    }
    e.node = static_cast<NodeId>(e.number("source_nodeid"));
    if (e.node != 0) events.push_back(std::move(e));
  }
  std::stable_sort(events.begin(), events.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
  return events;
}

Result<std::vector<NodeEvent>> dump_events(Client& tool, text::stock::EventType type,
                                           const std::vector<NodeId>& nodes) {
  Client::Keys keys{{"type", std::to_string(int{type})}};
  if (!nodes.empty()) keys.emplace_back("nodes", view::join_ids(nodes, ","));
  auto r = tool.ask("dump events", keys);
  if (!r) return r.failure();
  return read_node_events(r->bulk);
}

std::string stock_memory(const NodeEvent& e) {
  const std::uint64_t used = e.number("pages_used"), total = e.number("pages_total"), block = e.number("block");
  const char* what = block == text::stock::kRows ? "Data" : block == text::stock::kIndexes ? "Index" : "<unknown>";
  return fmt::format("Node {}: {} usage is {}%({} {}K pages of total {})\n", e.node, what,
                     total == 0 ? 0 : used * 100 / total, used, e.number("page_size_bytes") >> 10, total);
}

std::string stock_backup_status(const NodeEvent& e) {
  const std::string who = fmt::format("Node {}: ", e.node);
  if (e.number("starting_node") == 0) return who + "Backup not started\n";
  auto both = [&](const std::string& name) {
    return std::to_string(e.number((name + "_hi").c_str()) << 32 | e.number((name + "_lo").c_str()));
  };
  return fmt::format(
      "{}Local backup status: backup {} started from node {}\n #Records: {} #LogRecords: {}\n Data: {} bytes Log: {} "
      "bytes\n",
      who, e.number("backup_id"), e.number("starting_node"), both("n_records"), both("n_log_records"), both("n_bytes"),
      both("n_log_bytes"));
}

Failure add_stock_memory(Client& tool, ClusterStatus* status) {
  auto events = dump_events(tool, text::stock::kMemoryUsage, {});
  if (!events) return events.failure();
  for (NodeStatus& n : status->nodes) {
    for (const NodeEvent& e : *events) {
      if (e.node != n.id || e.number("block") != text::stock::kRows) continue;
      n.memory_used = e.number("pages_used") * e.number("page_size_bytes");
      n.memory_total = e.number("pages_total") * e.number("page_size_bytes");
    }
  }
  return {};
}

}  // namespace ndb::admin
