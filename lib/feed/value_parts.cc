#include "feed/value_parts.h"

namespace ndb::feed {

void ValueParts::add(const Change& change) {
  constexpr std::uint16_t kData = 2;
  const TableId side = change.table->definition->id;
  if (change.operation == Operation::drop) abandon(side);
  if (change.operation >= Operation::define) return;
  store::KeyBuffer buffer;
  Reader key(change.key(buffer));
  const std::uint64_t id = key.u64();
  const std::uint32_t part = key.u32();
  if (id == 0 || part == 0) return;
  Kept& kept = values_.try_emplace(id, Kept{side}).first->second;
  kept.is_awaited = change.operation != Operation::remove;
  if (!kept.is_awaited) kept.removed = std::max(kept.removed, change.epoch);
  const Bytes image = kept.is_awaited ? change.after : change.before;
  if (image.empty() || kept.parts.contains(part)) return;
  Spool& data = kept.parts.try_emplace(part, space_).first->second;
  data.append(change.table->shape.stored(image, kData));
  data.settle();
}

bool ValueParts::use(const store::LongValue& value, std::string* whole) {
  whole->clear();
  const auto kept = values_.find(value.id);
  if (kept == values_.end()) return false;
  kept->second.is_awaited = false;
  if (kept->second.parts.size() != value.parts()) return false;
  whole->reserve(value.bytes);
  for (const auto& [number, data] : kept->second.parts) *whole += SpoolReader(data).take(data.size());
  return whole->size() == value.bytes;
}

bool ValueParts::is_removed(const store::LongValue& value) const {
  const auto kept = values_.find(value.id);
  return kept != values_.end() && kept->second.removed != 0;
}

void ValueParts::abandon(TableId side) {
  for (auto& [id, kept] : values_) kept.is_awaited = kept.is_awaited && kept.side != side;
}

void ValueParts::forget(Epoch upto) {
  std::erase_if(values_, [&](const auto& value) { return !value.second.is_awaited && value.second.removed <= upto; });
}

}  // namespace ndb::feed
