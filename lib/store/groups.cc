#include "store/groups.h"

#include <algorithm>
#include <array>
#include <unordered_map>

#include "base/work.h"
#include "store/collator.h"
#include "store/computed_rows.h"

namespace ndb::store {

Groups::Groups(const RowShape& shape, Aggregation aggregation, std::size_t bytes_max)
    : shape_(&shape),
      aggregation_(std::move(aggregation)),
      bytes_max_(bytes_max),
      computed_(aggregation_.expressions.empty()
                    ? nullptr
                    : std::make_shared<ComputedRows>(std::move(*ComputedRows::make(shape, aggregation_)))),
      keys_(grouped_shape(), grouping().group_by) {
  accumulators_.reserve(aggregation_.aggregates.size());
  for (const Aggregate& a : grouping().aggregates) accumulators_.emplace_back(grouped_shape(), a);
}

std::size_t Groups::share_search() { return computed_ ? computed_->share_search() : 0; }
const RowShape& Groups::grouped_shape() const { return computed_ ? computed_->shape() : *shape_; }
const Aggregation& Groups::grouping() const { return computed_ ? computed_->aggregation() : aggregation_; }

const meta::Column& Groups::argument(std::size_t n) const {
  return grouped_shape().column(grouping().aggregates[n].column).column;
}

bool Groups::reads(std::uint16_t column) const {
  if (computed_) return computed_->reads(column);
  const auto is_of_it = [&](const Aggregate& a) { return a.function != Function::count_rows && a.column == column; };
  return std::ranges::count(aggregation_.group_by, column) != 0 ||
         std::ranges::any_of(aggregation_.aggregates, is_of_it);
}

std::size_t Groups::bytes() const {
  std::size_t sum = keys_.bytes();
  for (const Accumulator& a : accumulators_) sum += a.bytes();
  return sum;
}

std::size_t Groups::copies() const {
  return aggregation_.group_by.size() +
         static_cast<std::size_t>(std::ranges::count_if(accumulators_, &Accumulator::keeps_texts));
}

void Groups::make_room() {
  constexpr std::size_t kAhead = 16;
  if (size() <= room_) return;
  room_ = size() + (aggregation_.group_by.empty() ? 0 : kAhead);
  for (Accumulator& a : accumulators_) a.resize(room_);
}

void Groups::add(std::span<const Bytes> images) {
  if (computed_) {
    const auto rows = computed_->compute(images);
    is_undecided_ = is_undecided_ || !rows;
    images = rows.value_or(std::span<const Bytes>());
  }
  const bool grouped = !aggregation_.group_by.empty();
  std::array<std::uint32_t, Accumulator::kRowsAtOnce> groups;
  work::add(images.size() * (aggregation_.group_by.size() + accumulators_.size()) / 16);
  while (!images.empty()) {
    const auto some = images.first(std::min(images.size(), groups.size()));
    images = images.subspan(some.size());
    grouped ? keys_.number_rows(some, groups.data()) : void(keys_.number({}));
    make_room();
    for (Accumulator& a : accumulators_) a.add(some, grouped ? groups.data() : nullptr);
  }
}

void Groups::write_states(std::size_t group, Writer& w) const {
  for (const Accumulator& a : accumulators_) a.write(group, w);
}

void Groups::write(Writer& w) const {
  const std::size_t before = w.size();
  for (std::size_t group = 0; group < size(); group++) {
    w.raw(keys_.key(group));
    write_states(group, w);
  }
  work::add_bytes(w.size() - before);
}

bool Groups::merge(Bytes written) {
  if (aggregation_.group_by.empty() && accumulators_.empty()) return written.empty();
  Reader r(written);
  while (r.left() > 0) {
    const Bytes key = keys_.take(r);
    if (r.bad()) break;
    const std::uint32_t group = keys_.number(key);
    make_room();
    for (Accumulator& a : accumulators_) a.merge(group, r);
  }
  return r.done();
}

void Groups::clear() { *this = Groups(*shape_, aggregation_, bytes_max_); }

std::string Groups::identity(std::size_t group) const {
  std::string all;
  for (std::size_t n = 0; n < aggregation_.group_by.size(); n++) {
    const std::optional<Bytes> stored = keys_.stored(group, n);
    const std::size_t begin = all.size();
    if (stored) append_comparable(keys_.column(n).column, *stored, &all);
    const auto bytes = static_cast<std::uint32_t>(stored ? all.size() - begin : UINT32_MAX);
    all.append(reinterpret_cast<const char*>(&bytes), sizeof bytes);
  }
  return all;
}

void Groups::finish() {
  if (aggregation_.group_by.empty()) keys_.number({});
  make_room();
  const auto is_collated = [&](std::uint16_t column) { return grouped_shape().column(column).collator != nullptr; };
  if (std::ranges::none_of(grouping().group_by, is_collated)) return;
  std::unordered_map<std::string, std::size_t> lowest;  // the group with the lowest key, by identity
  std::vector<const std::size_t*> leaders(size());
  for (std::size_t group = 0; group < size(); group++) {
    std::size_t& leader = lowest.try_emplace(identity(group), group).first->second;
    if (keys_.key(group) < keys_.key(leader)) leader = group;
    leaders[group] = &leader;
  }
  if (lowest.size() == size()) return;
  Writer all;
  for (std::size_t group = 0; group < size(); group++) {
    all.raw(keys_.key(*leaders[group]));
    write_states(group, all);
  }
  clear();
  NDB_CHECK(merge(all.view()));
  joined_spellings_ = true;
}

Value Groups::key(std::size_t group, std::size_t n) const {
  const std::optional<Bytes> stored = keys_.stored(group, n);
  return stored ? from_stored(keys_.column(n).column, *stored) : Value::null();
}

bool Groups::has_other_spellings() const {
  for (const Accumulator& a : accumulators_) {
    for (std::size_t group = 0; a.keeps_texts() && group < size(); group++) {
      if (a.has_other_spelling(group)) return true;
    }
  }
  return joined_spellings_;
}

}  // namespace ndb::store
