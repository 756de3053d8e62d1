#include "txn/maintenance/row_repair.h"

#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "txn/reads/deferred_reads.h"
#include "txn/messages.h"

namespace ndb::txn {

namespace {
constexpr Time kRepairWait = kSecond;
constexpr Time kTellDamageEvery = 10 * kSecond;
}  // namespace

void RowRepair::step() {
  while (store::CachedRow* row = log_.take_damaged_row()) ask(*row);
  for (; !asked_.empty() && asked_.begin()->second.deadline <= context_.now; asked_.erase(asked_.begin()))
    give_up(*asked_.begin()->second.row);
}

void RowRepair::ask(store::CachedRow& row) {
  const meta::Catalog& c = *context_.catalog;
  const FragmentRef ref = row.name.fragment;
  const Replica* r = replicas_.find(ref);
  const meta::Group* group = r == nullptr ? nullptr : c.group(r->group);
  Asked asked{&row, 0, context_.now + kRepairWait};
  requests_++;
  for (const NodeId id : group != nullptr ? group->members : decltype(group->members){}) {
    const meta::Node* peer = c.node(id);
    if (id == context_.node || peer == nullptr || peer->state == meta::NodeState::down || !context_.can_reach(id))
      continue;
    context_.send(id, c.worker(*peer, ref.fragment), wire::Type::row_wanted,
                  RowWanted{requests_, ref.table, ref.fragment, row.name.hash, row.at.hash});
    asked.peers++;
  }
  asked.peers == 0 ? give_up(row) : void(asked_.emplace(requests_, asked));
}

void RowRepair::on_message(const wire::Message& m, NodeId from) {
  static_cast<wire::Type>(m.type) == wire::Type::row_wanted ? on_wanted(m, from) : on_offered(m.body);
}

void RowRepair::on_wanted(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(RowWanted) || !context_.can_reach(from)) return;
  const auto wanted = load<RowWanted>(m.body.data());
  const Replica* r = replicas_.find({wanted.table, wanted.fragment});
  const store::RowRef ref = r == nullptr ? 0 : r->rows.find_image(wanted.hash, wanted.image_hash);
  // Two nodes that both need the row would wait for each other.
  const auto is_it = [&](const auto& asked) { return asked.second.row->at.hash == wanted.image_hash; };
  work::add(4 + asked_.size() / 16);
  Bytes image;
  if (ref != 0 && std::ranges::none_of(asked_, is_it)) {
    image = r->rows.whole(ref, context_.deferred->begin(), store::Demand::in_bulk);
    if (image.empty() && context_.deferred->defer(m, {.node = from}) == Error::ok) return;
  }
  Writer& w = context_.writer_to(from);
  const std::size_t at = wire::begin_message(w, wire::Type::row_offered, m.from, context_.worker);
  w.u64(wanted.request);
  w.raw(image);
  wire::end_message(w, at);
}

void RowRepair::on_offered(Bytes body) {
  Reader in(body);
  const auto asked = asked_.find(in.u64());
  if (asked == asked_.end()) return;
  store::CachedRow& row = *asked->second.row;
  if (store::ValueLog::accept(row, in.raw(in.left()))) {
    store_again(row);
  } else if (--asked->second.peers == 0) {
    give_up(row);
  } else {
    return;
  }
  asked_.erase(asked);
}

void RowRepair::store_again(const store::CachedRow& row) {
  NDB_PROBE("disk.row_repaired");
  repaired_++;
  if (context_.now >= tell_repair_at_) {
    tell_repair_at_ = context_.now + kTellDamageEvery;
    context_.log(env::Severity::warning, subject(row) + " was damaged, and has been repaired from another node");
  }
  Replica* r = replicas_.find(row.name.fragment);
  const store::RowRef ref = r == nullptr ? 0 : r->rows.find_remnant(row.name.hash, row.at.segment, row.at.offset);
  if (ref == 0 || store::Locator::in(r->rows.row(ref)->view()) != row.at) return;
  const store::RowName name = row.name;  // the cache may drop the row
  r->rows.rewrite(ref, name, std::string(row.image()));
}

void RowRepair::give_up(store::CachedRow& row) {
  NDB_PROBE("disk.row_lost");
  store::ValueLog::give_up(row);
  if (context_.now < tell_loss_at_) return;
  tell_loss_at_ = context_.now + kTellDamageEvery;
  context_.log(env::Severity::error, subject(row) +
                                         " is damaged, and no other node has supplied it; start the other nodes of "
                                         "the group, or replace or delete the row");
}

std::string RowRepair::subject(const store::CachedRow& row) const {
  const TableState* t = replicas_.table(row.name.fragment.table);
  const store::FilePlaces::File* file = log_.segments()[row.at.segment].place.file;
  return fmt::format("a row of table '{}' in {}", t == nullptr ? "" : t->table->name,
                     file == nullptr ? "a data file" : log_.name_of(file->id));
}

}  // namespace ndb::txn
