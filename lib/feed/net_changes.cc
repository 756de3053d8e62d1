#include "feed/net_changes.h"

namespace ndb::feed {
namespace {

// A target fills its pages best if numbers ascend.
void put_leading_integers(const store::RowShape& shape, Bytes key, Writer& w) {
  for (const std::uint16_t column : shape.key_columns()) {
    if (!is_integer(shape.column(column).column.type)) return;
    put_big_endian(w, shape.next_of_key(key, column).u);
  }
}

}  // namespace

void NetChanges::add(const Change& change, Epoch epoch) {
  NDB_CHECK(change.operation < Operation::define);
  const TableId id = change.table->definition->id;
  tables_.try_emplace(id, *change.table);
  store::KeyBuffer buffer;
  std::string scratch;
  const Bytes key = change.key(buffer);
  key_.clear();
  put_big_endian(key_, epoch);
  put_big_endian(key_, id);
  put_leading_integers(change.table->shape, key, key_);
  key_.raw(change.table->shape.identity(key, scratch));
  value_.clear();
  value_.bytes32(change.after);
  value_.bytes32(change.before);
  value_.bytes32(key);
  value_.put(change.operation);
  value_.u64(epoch);
  value_.u32(id);
  sorter_.add(key_.view(), value_.view());
}

const NetChange* NetChanges::front() {
  if (front_.table != nullptr) return &front_;
  const Sorter::Item* item = sorter_.front();
  if (item == nullptr) return nullptr;
  Reader first(item->value);
  first.bytes32();
  front_.before = first.bytes32();
  front_.key = first.bytes32();
  front_.existed = first.get<Operation>() != Operation::insert;
  front_.epoch = first.u64();
  front_.table = &tables_.at(first.u32());
  key_.clear();
  key_.raw(item->key);
  for (; item != nullptr && item->key == key_.view(); item = sorter_.front()) {
    front_.after = Reader(item->value).bytes32();
    sorter_.pop();
  }
  return &front_;
}

}  // namespace ndb::feed
