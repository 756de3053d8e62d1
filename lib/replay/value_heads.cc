#include "replay/value_heads.h"

#include <forward_list>

#include "base/text.h"
#include "meta/keys.h"
#include "store/value_head.h"

namespace ndb::restore {

namespace {
constexpr std::uint16_t kSideValue = 0, kSidePart = 1, kSideData = 2;  // the columns of a side table
}  // namespace

ValueHeads::ValueHeads(feed::BackupReader& reader, TableId table, const meta::Table& target,
                       const store::RowConverter& converter)
    : reader_(reader),
      source_(reader.tables().at(table)),
      target_(target),
      converter_(converter),
      side_(*store::RowShape::make(meta::side_table({}))) {
  for (std::size_t i = 0; i < target.columns.size(); i++) {
    const auto column = static_cast<std::uint16_t>(i);
    const std::uint32_t length = is_long(target.columns[i].type) ? head_length(target, column) : 0;
    if (length != 0) indexed_.push_back({column, length});
  }
}

bool ValueHeads::lacks_head(const Indexed& indexed, const store::Value& value) const {
  return value.reference && store::lacks_head(target_.columns[indexed.column], value.bytes, indexed.length);
}

Failure ValueHeads::read() {
  if (indexed_.empty() || !reader_.tables().contains(source_.side)) return {};
  if (Failure f = reader_.each_row(source_.id, [&](Bytes stored) { return note_lacking(stored), Failure{}; })) return f;
  if (references_.empty()) return {};
  return reader_.each_row(source_.side, [&](Bytes part) { return take_part(part), Failure{}; });
}

void ValueHeads::note_lacking(Bytes stored) {
  for (std::size_t place = 0; place < indexed_.size(); place++) {
    const int column = source_.column(target_.columns[indexed_[place].column].name);
    if (column < 0) continue;
    const store::Value value = converter_.from().get(stored, static_cast<std::uint16_t>(column));
    if (!lacks_head(indexed_[place], value)) continue;
    references_.try_emplace({store::LongValue::of(value.bytes)->id, place}, std::string(value.bytes));
  }
}

void ValueHeads::take_part(Bytes part) {
  if (side_.get(part, kSidePart).u != 1) return;
  const std::uint64_t id = side_.get(part, kSideValue).u;
  for (auto i = references_.lower_bound({id, 0}); i != references_.end() && i->first.first == id; ++i) {
    const auto [column, length] = indexed_[i->first.second];
    Result<std::string>& reference = i->second;
    if (reference)
      reference = store::headed(target_.columns[column], *reference, side_.stored(part, kSideData), length);
  }
}

// A value without parts stays as it is, and the client refuses its row.
Result<std::string> ValueHeads::headed(std::size_t place, Bytes reference,
                                       std::span<const store::SpilledRow::Part> spilled) const {
  const std::uint64_t id = store::LongValue::of(reference)->id;
  const auto first = std::ranges::find(spilled, store::side_key(id, 1), &store::SpilledRow::Part::key);
  if (first != spilled.end()) {
    const auto [column, length] = indexed_[place];
    return store::headed(target_.columns[column], reference, side_.stored(first->image, kSideData), length);
  }
  const auto found = references_.find({id, place});
  return found != references_.end() ? found->second : std::string(reference);
}

Failure ValueHeads::add(Writer& image, std::span<const store::SpilledRow::Part> spilled) const {
  if (references_.empty() && spilled.empty()) return {};
  const store::RowShape& shape = converter_.to();
  std::vector<store::Value> values;
  for (std::size_t i = 0; i < shape.columns(); i++)
    values.push_back(shape.get(image.view(), static_cast<std::uint16_t>(i)));
  std::forward_list<std::string> completed;
  for (std::size_t place = 0; place < indexed_.size(); place++) {
    store::Value& value = values[indexed_[place].column];
    if (!lacks_head(indexed_[place], value)) continue;
    Result<std::string> reference = headed(place, value.bytes, spilled);
    if (!reference) return reference.failure();
    value = store::Value::of_reference(completed.emplace_front(std::move(*reference)));
  }
  if (completed.empty()) return {};
  Writer whole;
  if (const Error e = shape.encode(values, whole); e != Error::ok) return shape.explain(values, e);
  image = std::move(whole);
  return {};
}

}  // namespace ndb::restore
