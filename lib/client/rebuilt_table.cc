#include "client/rebuilt_table.h"

#include "store/text.h"
#include "store/time_fraction.h"

namespace ndb::client {
namespace {

bool can_stand_for(const meta::Table& present, const meta::Table& former) {
  if (!present.server_rule.empty()) return false;
  if (former.side != 0 && former.side != present.side) return false;
  if (former.names(former.primary_key) != present.names(present.primary_key)) return false;
  return std::ranges::all_of(former.columns, [&](const meta::Column& c) { return present.column(c.name) >= 0; });
}

std::shared_ptr<const RebuiltTable> pair_up(const meta::Table& former, const meta::Table& present) {
  return can_stand_for(present, former) ? std::make_shared<RebuiltTable>(former, present) : nullptr;
}

}  // namespace

std::shared_ptr<const RebuiltTable> RebuiltTable::find(const meta::Catalog& catalog, TableId former) {
  if (const meta::Table* t = catalog.table(former); t != nullptr && t->purpose != meta::Purpose::retired) return {};
  for (const auto& [id, outline] : catalog.tables.outlines()) {
    const meta::Table& present = *catalog.table(id);
    if (present.owner != 0) continue;
    for (const meta::Table* old = present.former.get(); old != nullptr; old = old->former.get()) {
      if (old->id == former) return pair_up(*old, present);
      const auto index = std::ranges::find(old->unique, former, &meta::UniqueIndex::table);
      if (index == old->unique.end()) continue;
      const auto same = std::ranges::find(present.unique, index->name, &meta::UniqueIndex::name);
      if (same == present.unique.end() || same->prefixes != index->prefixes) return {};
      return pair_up(hidden_table(*old, *index), *catalog.table(same->table));
    }
  }
  return {};
}

RebuiltTable::RebuiltTable(const meta::Table& former, const meta::Table& present)
    : present_id_(present.id), former_key_(former.primary_key), forth_(former, present), back_(present, former) {}

Error RebuiltTable::convert_value(std::uint16_t former_column, store::Value* value,
                                  std::array<std::string, 2>& room) const {
  const meta::Column& from = forth_.from().column(former_column).column;
  const meta::Column& to = forth_.to().column(back_.source(former_column)).column;
  if (value->reference) return is_long(to.type) ? Error::ok : Error::value_out_of_range;
  if (value->is_null() || same_type(from, to)) return Error::ok;
  store::value_to_text(from, *value, &room.front());
  std::string cut;
  room.front() = std::string(store::cut_fraction(to, room.front(), &cut));
  return store::value_from_text(to, room.front(), value, &room.back());
}

Error RebuiltTable::convert_key(Bytes key, Writer& present) const {
  if (!forth_.from().valid_key(key)) return Error::bad_row_image;
  std::vector<store::Value> values(former_key_.size());
  std::vector<std::array<std::string, 2>> room(values.size());
  for (std::size_t i = 0; i < values.size(); i++) {
    values[i] = forth_.from().next_of_key(key, former_key_[i]);
    if (const Error e = convert_value(former_key_[i], &values[i], room[i]); e != Error::ok) return e;
  }
  return forth_.to().encode_key(values, present);
}

Error RebuiltTable::convert_patch(Bytes patch, Writer& present) const {
  for (Reader entries(patch); entries.left() > 0;) {
    const std::uint16_t column = entries.u16();
    const std::uint8_t is_null = entries.u8();
    const Bytes stored = entries.bytes32();
    if (entries.bad() || is_null > 1 || column >= forth_.from().columns()) return Error::no_such_table;  // computed
    const store::ColumnShape& shape = forth_.from().column(column);
    if (is_null == 0 && !shape.variable && stored.size() != shape.bytes) return Error::bad_row_image;
    store::Value value = is_null != 0 ? store::Value{} : store::from_stored(shape.column, stored);
    std::array<std::string, 2> room;
    if (const Error e = convert_value(column, &value, room); e != Error::ok) return e;
    if (const Error e = forth_.to().encode_patch(back_.source(column), value, present); e != Error::ok) return e;
  }
  return Error::ok;
}

Error RebuiltTable::convert_operation(wire::Operation op, Bytes key, Bytes payload, Writer& operations) const {
  if (op.kind < wire::Op::insert && (op.flags & (wire::kRange | wire::kFollows)) != 0) return Error::no_such_table;
  Writer new_key, new_payload;
  if (const Error e = convert_key(key, new_key); e != Error::ok) return e;
  if (op.kind == wire::Op::update) {
    if (const Error e = convert_patch(payload, new_payload); e != Error::ok) return e;
  } else if (!payload.empty()) {
    if (!forth_.from().valid_image(payload)) return Error::bad_row_image;
    if (const Failure f = forth_.convert(payload, new_payload)) return f.error;
  }
  op.table = present_id_;
  op.hash = forth_.to().hash(new_key.view());
  op.key_bytes = static_cast<std::uint16_t>(new_key.size());
  op.payload_bytes = static_cast<std::uint32_t>(new_payload.size());
  operations.put(op);
  operations.raw(new_key.view());
  operations.raw(new_payload.view());
  return Error::ok;
}

}  // namespace ndb::client
