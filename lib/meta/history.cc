#include "meta/history.h"

#include <algorithm>

#include "meta/catalog.h"
#include "meta/codec/codec.h"
#include "meta/members.h"
#include "meta/old_levels.h"

namespace ndb::meta {

Epoch History::left_of(Epoch epoch, Version completed) const {
  for (const Rollback& r : rollbacks) {
    if (r.version > completed) epoch = std::min(epoch, r.epoch);
  }
  return epoch;
}

namespace {
// The members whose logs may have the group's changes. A newcomer's log may still hold those of another group.
std::vector<NodeId> logging_members(const Catalog& c, const Group& g) {
  std::vector<NodeId> members = g.members;
  std::erase_if(members, [&](NodeId id) { return is_newcomer(c, *c.node(id)); });
  return members;
}

bool goes_on(const Catalog& c, const Tenure& t) {
  const Group* g = c.group(t.group);
  return g != nullptr && holds_rows_that_count(c, t.group) && t.members == logging_members(c, *g);
}
}  // namespace

void record_history(Catalog* c, Version index) {
  if (c->feature_level < kLevelWithFeed) return;
  History& h = c->history;
  std::set<GroupId> open;
  for (Tenure& t : h.tenures) {
    if (t.until == Tenure::kOpen && !goes_on(*c, t)) t.until = c->durable_epoch;
    if (t.until == Tenure::kOpen) open.insert(t.group);
  }
  std::erase_if(h.tenures, [](const Tenure& t) { return t.since == t.until; });
  bool restarted = false;
  for (const auto& [id, g] : c->groups) {
    if (!open.contains(id) && holds_rows_that_count(*c, id))
      h.tenures.push_back({index, id, logging_members(*c, g), c->durable_epoch});
    restarted = restarted || g.restarted == index;
  }
  if (restarted) h.rollbacks.push_back({index, c->durable_epoch});
  if (h.rollbacks.size() > limits::kHistoryKept) {
    h.rollbacks.erase(h.rollbacks.begin());
    h.begin = std::max(h.begin, h.rollbacks[limits::kHistoryKept / 2].epoch);  // beyond what the forgotten one undid
  }
  static_assert(limits::kHistoryKept > limits::kGroupsMax, "only closed tenures are forgotten");
  while (h.tenures.size() > limits::kHistoryKept) {
    const auto oldest = std::min_element(h.tenures.begin(), h.tenures.end(),
                                         [](const Tenure& a, const Tenure& b) { return a.until < b.until; });
    h.begin = std::max(h.begin, oldest->until);
    h.tenures.erase(oldest);
  }
}

void encode(Writer& w, const History& h) {
  w.u64(h.begin);
  codec::count(w, h.tenures.size());
  for (const Tenure& t : h.tenures) {
    w.u64(t.began);
    w.u32(t.group);
    w.u64(t.since);
    w.u64(t.until);
    codec::count(w, t.members.size());
    for (const NodeId n : t.members) w.u16(n);
  }
  codec::count(w, h.rollbacks.size());
  for (const Rollback& r : h.rollbacks) w.put(r);
}

bool decode(Reader& r, History* h) {
  h->begin = r.u64();
  h->tenures.resize(codec::count(r, limits::kHistoryKept, 32));
  for (Tenure& t : h->tenures) {
    t.began = r.u64();
    t.group = r.u32();
    t.since = r.u64();
    t.until = r.u64();
    t.members.resize(codec::count(r, kMembersMax, sizeof(NodeId)));
    for (NodeId& n : t.members) n = r.u16();
    if (t.members.empty()) r.fail();
  }
  h->rollbacks.resize(codec::count(r, limits::kHistoryKept, sizeof(Rollback)));
  for (Rollback& x : h->rollbacks) x = r.get<Rollback>();
  return !r.bad();
}

}  // namespace ndb::meta
