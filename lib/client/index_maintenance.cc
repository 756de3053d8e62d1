// Requests that write to tables with unique indexes, and their stages (indexes.h).
//
//   owner        machine                                        coordinator
//     | send ---->| execute (begin): read_exclusive old rows ---->|
//     |           |<------------------------- open, their images -|   not when rows are only inserted
//     |           | execute (commit): the request, index rows ------>|
//     |<- result -|<---------------------------------- committed -|
//
// A request that fails with a temporary error before anything is open for its owner starts again with the reads, each
// time as a new transaction at the node.
#include "base/probe.h"
#include "client/transactions.h"

namespace ndb::client {

namespace {
constexpr int kRacesMax = 3;  // after that an existing row is reported to the owner
}  // namespace

std::uint8_t Transactions::flags_of(const Slot& s) const {
  unsigned flags = s.flags;
  if (s.stage == Stage::reading) flags &= ~unsigned{wire::kCommit | wire::kDurable | wire::kKeepGoing};
  if (s.stage == Stage::writing) flags &= ~unsigned{wire::kKeepGoing};
  if (s.stage == Stage::ending) flags = wire::kAbort;
  if (s.inside) flags &= ~unsigned{wire::kBegin};
  return static_cast<std::uint8_t>(flags);
}

// Tables that are written to, made ready: ok; stale_view when one of them is not known yet.
Error Transactions::look_for_indexed(Slot& s) {
  Error unknown = Error::ok;
  auto find = [&](TableId id) -> std::shared_ptr<const IndexedTable> {
    if (!context_.routing || !context_.routing->knows(id)) {
      unknown = Error::stale_view;
      return nullptr;
    }
    if (!context_.routing->indexed(id)) return nullptr;
    auto& t = indexed_[id];
    if (t == nullptr) t = IndexedTable::make(*context_.catalog, id);
    return t;
  };
  if (!s.maintenance) s.maintenance = std::make_unique<IndexMaintenance>();
  const Error e = s.maintenance->begin(s.request.view().substr(kHead), s.operations, find);
  return unknown != Error::ok ? unknown : e;
}

// Turns the owner's request into the stages that keep the indexes. False: it waits for a catalog, or is finished.
bool Transactions::maintain_indexes(Slot& s, Handle h) {
  const Error e = look_for_indexed(s);
  if (e == Error::stale_view) {
    if (context_.catalog && s.attempts > 8) {  // it is in no catalog of the last tenth of a second
      end_with(s, h, Error::no_such_table);
      return s.state == SlotState::ready || s.state == SlotState::pausing;
    }
    context_.refresh();
    return false;
  }
  if (e != Error::ok) {
    end_with(s, h, e);
  } else if (!s.maintenance->writes_indexed()) {
    s.indexed = false;
  } else if (s.maintenance->reads() > 0) {
    read_old_rows(s);
  } else {
    write_new_rows(s, h);
  }
  return s.state == SlotState::ready || s.state == SlotState::pausing;
}

void Transactions::read_old_rows(Slot& s) {
  s.stage = Stage::reading;
  s.request.truncate(kHead);
  s.maintenance->write_reads(s.request);
  s.operations = static_cast<std::uint16_t>(s.maintenance->reads());
  if (s.begun) return;  // its first request has named the anchor
  const auto first = load<wire::Operation>(s.request.data() + kHead);
  s.table = first.table;
  s.hash = first.hash;
}

void Transactions::write_new_rows(Slot& s, Handle h) {
  s.request.truncate(kHead);
  std::uint16_t operations = 0;
  if (Error e = s.maintenance->write_request(s.request, &operations); e != Error::ok) {
    end_with(s, h, e);
    return;
  }
  s.stage = Stage::writing;
  s.operations = operations;
}

void Transactions::old_rows_read(Slot& s, Handle h, Bytes results) {
  s.inside = !s.begun;
  s.maintenance->take_images(results);
  s.state = SlotState::ready;
  ready_.push_back(h);
  write_new_rows(s, h);
}

// The transaction cannot succeed: it is aborted at the node, then the owner gets the error.
void Transactions::end_with(Slot& s, Handle h, Error verdict) {
  s.verdict = verdict;
  if (!s.begun && !s.inside) {
    finish(s, h, verdict, wire::TxnState::aborted, false);
    return;
  }
  s.stage = Stage::ending;
  s.operations = 0;
  s.request.truncate(kHead);
}

// Nothing has happened; the owner's request will be repeated.
void Transactions::start_over(Slot& s) {
  if (s.stage == Stage::plain) return;
  NDB_PROBE("client.indexes_again");
  s.inside = false;
  s.verdict = Error::ok;
  s.stage = Stage::plain;
  s.request.truncate(kHead);
  s.request.raw(s.maintenance->operations());
  s.operations = s.maintenance->count();
}

// Another client has inserted a row that a write was to insert.
Error Transactions::judge_race(Slot& s, Error e) const {
  if (s.stage != Stage::writing || e != Error::row_exists || !s.maintenance->raced() || s.races >= kRacesMax) return e;
  NDB_PROBE("client.row_made_meanwhile");
  s.races++;
  return Error::row_changed;
}

}  // namespace ndb::client
