#include "client/constraints/triggers.h"

#include <utility>

#include "meta/declared.h"
#include "wire/operation_list.h"

namespace ndb::client {
namespace {

// An update of the primary key is a remove that carries the new image, and then an insert.
bool begins_key_change(const wire::ListedOperation& op) {
  return op.head.kind == wire::Op::remove && !op.payload.empty();
}

// DROP COLUMN removes the long values of its column in that way.
bool only_blanks_dropped_column(const wire::ListedOperation& op, const meta::Table& t) {
  if (op.head.kind != wire::Op::update) return false;
  Reader patch(op.payload);
  const std::uint16_t column = patch.u16();
  patch.u8();  // whether it is null
  patch.bytes32();
  return patch.done() && column < t.columns.size() && is_dropped(t.columns[column]);
}

meta::TriggerEvents events_fired_by(const wire::ListedOperation& op, bool ends_key_change) {
  switch (op.head.kind) {
    case wire::Op::insert:
      return ends_key_change ? meta::kOnUpdate : meta::kOnInsert;
    case wire::Op::update:
    case wire::Op::replace:
      return meta::kOnUpdate;
    case wire::Op::remove:
      return begins_key_change(op) ? meta::kOnUpdate : meta::kOnDelete;
    case wire::Op::write:  // it stands for an upsert as well as for REPLACE, which deletes
      return meta::kOnAnyWrite;
    default:
      return 0;
  }
}

}  // namespace

Failure check_triggers(const Routing& routing, Intent intent, Bytes operations) {
  const meta::Catalog& catalog = routing.catalog();
  if (!routing.obeys_triggers() || catalog.triggered.empty()) return {};
  if (intent != Intent::write && intent != Intent::without_foreign_keys) return {};
  bool changes_key = false;
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    const meta::TriggerEvents events = events_fired_by(op, std::exchange(changes_key, begins_key_change(op)));
    const meta::Table* t = events != 0 ? catalog.table(TableId{op.head.table}) : nullptr;
    if (t == nullptr || only_blanks_dropped_column(op, *t)) continue;
    if (Failure failure = trigger_failure(catalog.triggered, *t, events)) return failure;
  }
  return {};
}

}  // namespace ndb::client
