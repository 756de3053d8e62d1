#include "engine/remnant.h"

#include <algorithm>
#include <cstring>

namespace ndb::store {

namespace {
// The head of a tail (store/row.h): a count, an end for each column, and their null bits.
constexpr std::size_t head_bytes_of_tail(std::size_t columns) { return 2 + 2 * columns + (columns + 7) / 8; }
std::size_t end_in_tail(Bytes tail, std::size_t i) { return load<std::uint16_t>(tail.data() + 2 + 2 * i); }
}  // namespace

RemnantLayout::RemnantLayout(const RowShape& shape, const ColumnSet& missing)
    : missing_(missing),
      variable_kept_(shape.variables(), true),
      ends_(shape.ends_offset()),
      heap_(shape.heap_offset()) {
  std::uint16_t from = 0;
  for (std::size_t c = 0; c < shape.columns(); c++) {
    const ColumnShape& column = shape.column(static_cast<std::uint16_t>(c));
    if (column.added != 0) {
      added_kept_.push_back(!missing[c]);
    } else if (missing[c] && column.variable) {
      variable_kept_[column.slot] = false;
    } else if (missing[c]) {  // those outside the key lie in the order of their definition
      if (from < column.slot) fixed_.push_back({from, column.slot});
      from = static_cast<std::uint16_t>(column.slot + column.bytes);
    }
  }
  if (from < ends_) fixed_.push_back({from, ends_});
}

void RemnantLayout::pack(Bytes image, Writer& to) const {
  to.clear();
  for (const Run& run : fixed_) to.raw(image.substr(run.from, std::size_t{run.to} - run.from));
  std::size_t at = heap_;
  for (std::size_t v = 0; v < variable_kept_.size(); v++) {
    const std::size_t end = load<std::uint16_t>(image.data() + ends_ + 2 * v);
    if (variable_kept_[v]) to.bytes16(image.substr(at, end - at));
    at = end;
  }
  if (at < image.size()) pack_tail(image.substr(at), to);
  to.extend(Locator::kBytes);
}

void RemnantLayout::pack_tail(Bytes tail, Writer& to) const {
  const std::size_t columns = load<std::uint16_t>(tail.data());
  std::size_t at = head_bytes_of_tail(columns);
  to.raw(tail.substr(0, at));
  for (std::size_t i = 0; i < columns; at = end_in_tail(tail, i++)) {
    if (keeps_added(i)) to.raw(tail.substr(at, end_in_tail(tail, i) - at));
  }
}

bool RemnantLayout::unpack(Bytes remnant, Writer& to) const {
  to.clear();
  if (remnant.size() < Locator::kBytes) return false;
  Reader in(remnant.substr(0, remnant.size() - Locator::kBytes));
  std::memset(to.extend(heap_), 0, heap_);
  for (const Run& run : fixed_) in.raw(std::size_t{run.to} - run.from).copy(to.data() + run.from, Bytes::npos);
  for (std::size_t v = 0; v < variable_kept_.size(); v++) {
    if (variable_kept_[v]) to.raw(in.bytes16());
    to.patch(ends_ + 2 * v, static_cast<std::uint16_t>(to.size()));
  }
  return (in.left() == 0 || unpack_tail(in, to)) && in.done() && to.size() <= limits::kRowBytesMax;
}

// Missing values keep their lengths, because a reader relies on that of a fixed one.
bool RemnantLayout::unpack_tail(Reader& in, Writer& to) const {
  if (in.left() < 2) return false;
  const std::size_t columns = load<std::uint16_t>(in.at());
  const Bytes head = in.raw(head_bytes_of_tail(columns));
  if (in.bad()) return false;
  to.raw(head);
  for (std::size_t i = 0, at = head.size(); i < columns; at = end_in_tail(head, i++)) {
    if (end_in_tail(head, i) < at) return false;
    const std::size_t bytes = end_in_tail(head, i) - at;
    if (keeps_added(i)) {
      to.raw(in.raw(bytes));
    } else {
      std::fill_n(to.extend(bytes), bytes, '\0');
    }
  }
  return true;
}

}  // namespace ndb::store
