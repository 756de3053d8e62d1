#include "client/journal_reader.h"

#include <utility>

namespace ndb::client {

bool JournalReader::reach(Time now, ClientMachine& m, View view) {
  constexpr Time kPause = 5 * kMillisecond, kNodePatience = 2 * kSecond;
  if (call_ != 0 && m.calls().answered(call_)) {
    const auto answer = m.calls().take(std::exchange(call_, 0));
    if (!answer || Reader(*answer).u64() < std::max(view, page_.version) || !take(*answer)) {
      node_++;  // it may lag
      not_before_ = now + kPause;
      if (!answer) m.refresh();
    }
  }
  if (complete_ >= view && complete_ == page_.version) return true;
  if (call_ != 0 || now < not_before_) return false;
  std::vector<NodeId> nodes;
  for (const auto& [id, n] : m.catalog()->nodes) {
    if (n.state == meta::NodeState::in_sync && n.group != kNoGroup) nodes.push_back(id);
  }
  if (nodes.empty()) return m.refresh(), not_before_ = now + limits::kConnectRetry, false;
  const auto next = std::ranges::lower_bound(nodes, node_);
  node_ = next == nodes.end() ? nodes.front() : *next;
  Writer w;
  w.u64(next_event_);
  w.u32(next_table_);
  w.u8(meta::kNewestLevel);
  call_ = m.calls().start({node_, 0, wire::Type::journal_read, std::string(w.view()), kNodePatience});
  return false;
}

// False: it is malformed.
bool JournalReader::take(Bytes answer) {
  Reader r(answer);
  const auto page = r.get<meta::JournalPage>();
  if (r.bad()) return false;
  page_ = page;
  if (next_table_ != 0) {
    if (r.left() == 0) next_table_ = 0;
    while (r.left() > 0 && !r.bad()) {
      const TableId table = r.u32();
      decode(r, &identities_[table]);
      next_table_ = table + 1;
    }
    return !r.bad();
  }
  if (page.first > next_event_) missed_ = page.forgotten;
  for (next_event_ = std::max(next_event_, page.first); r.left() > 0; next_event_++) {
    meta::SchemaEvent e;
    decode(r, &e);
    if (r.bad() || e.number != next_event_) return false;
    events_.push_back(std::move(e));
  }
  complete_ = next_event_ >= page.next ? page.version : 0;
  return true;
}

}  // namespace ndb::client
