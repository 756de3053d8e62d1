#include "txn/backup/change_recorder.h"

#include <algorithm>

#include "meta/members.h"

namespace ndb::txn {
namespace {

// A restore needs no before-images, so they are left out.
Bytes blanked_changes(const store::RowShape& shape, Bytes changes, Writer& all) {
  if (!shape.has_dropped()) return changes;
  Writer room;
  for (ChangeView c; next_change(changes, &c);) {
    const Bytes key = c.head.kind == store::ChangeKind::remove ? c.key : Bytes();
    const Bytes image = c.head.kind == store::ChangeKind::put ? shape.blanked(c.image, room) : Bytes();
    c.head.key_bytes = static_cast<std::uint16_t>(key.size());
    c.head.image_bytes = static_cast<std::uint32_t>(image.size());
    all.put(c.head);
    all.raw(key);
    all.raw(image);
  }
  return all.view();
}

}  // namespace

bool ChangeRecorder::backed_up(Replica& r) const {
  if (r.backup_number == backup_number_) return r.backed_up;
  const meta::Backup* b = context_.catalog->running_backup();
  const meta::Group* g = context_.catalog->group(r.group);
  r.backup_number = backup_number_;
  r.backed_up = b != nullptr && g != nullptr && b->holds(r.ref.table) &&
                backup_writer(*context_.catalog, *b, *g, r.ref) == context_.node;
  return r.backed_up;
}

// A backup that begins between two pieces finds all of the rows by its scan.
bool ChangeRecorder::copy(Replica& r, const RecordHead& head, Bytes body) {
  const Bytes all = r.changes_shown_by(head, body).substr(r.recorded_bytes);
  if (all.empty() || head.kind == RecordKind::drop) return true;
  Bytes rest = all.size() > context_.piece_bytes() && head.kind != RecordKind::rows ? all : Bytes();
  for (ChangeView c; all.size() - rest.size() < context_.piece_bytes() && next_change(rest, &c);) {
  }
  const Bytes changes = all.substr(0, all.size() - rest.size());
  r.recorded_bytes = rest.empty() ? 0 : r.recorded_bytes + changes.size();
  NDB_CHECK(head.epoch <= context_.epoch);
  feed::EntryHead h;
  h.kind = head.kind == RecordKind::rows ? feed::EntryKind::arrived : feed::EntryKind::changes;
  if (!r.table.table->distribution.next.empty()) h.flags |= feed::kMoving;
  if (backed_up(r)) h.flags |= feed::kBackedUp;
  h.table = r.ref.table;
  h.fragment = r.ref.fragment;
  h.epoch = head.epoch;
  h.session = head.session;
  h.number = head.number;
  Writer room;
  log_.add(h, blanked_changes(r.table.shape, changes, room));
  return rest.empty();
}

}  // namespace ndb::txn
