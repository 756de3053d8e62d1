#include "meta/declared.h"

#include <algorithm>

#include "base/text.h"
#include "meta/origin.h"

namespace ndb::meta {
namespace {

// An entry of Table::server_image has a head of this size, and then its text (meta/server_image.h).
constexpr std::size_t kEntrySignatureBytes = 16, kEntryHeadBytes = 37;
constexpr char kOrderSignature = 4;

std::string head_of_order() {
  std::string head = kIndexCommentsEntry + std::string(kEntrySignatureBytes, kOrderSignature);
  head.resize(kEntryHeadBytes);
  return head;
}

// It precedes the comments of the indexes, and follows all other entries.
struct OrderEntry {
  std::size_t at = 0, bytes = 0;  // without one: where it belongs
  Bytes ranks{};                  // a u16 for each declared column: its place among those that are not dropped
};

OrderEntry order_entry_of(const Table& t) {
  for (Reader r(t.server_image);;) {
    const std::size_t at = t.server_image.size() - r.left();
    const Bytes head = r.raw(kEntryHeadBytes);
    const Bytes text = r.bytes32();
    if (r.bad()) return {at};
    if (head.front() != kIndexCommentsEntry) continue;
    if (head != head_of_order()) return {at};
    return {at, t.server_image.size() - r.left() - at, text};
  }
}

// A former version has today's names, so its key may have that of a dropped column.
std::vector<std::uint16_t> remaining_columns(const Table& t) {
  std::vector<std::uint16_t> columns;
  for (std::size_t c = 0; c < t.columns.size(); c++) {
    if (is_dropped(t.columns[c]) && std::ranges::count(t.primary_key, c) == 0) continue;
    columns.push_back(static_cast<std::uint16_t>(c));
  }
  return columns;
}

}  // namespace

bool has_dropped_columns(const Table& t) { return std::ranges::any_of(t.columns, is_dropped); }

Failure check_column_name(std::string_view name) {
  if (!name.starts_with(kDroppedColumn)) return {};
  return {Error::bad_definition, fmt::format("the name '{}' is reserved for a dropped column", name)};
}

std::vector<std::uint16_t> declared_columns(const Table& t) {
  const std::vector<std::uint16_t> remaining = remaining_columns(t);
  std::vector<std::uint16_t> order;
  std::vector<bool> listed(remaining.size());
  const auto list = [&](std::size_t rank) {
    if (rank >= remaining.size() || listed[rank]) return;
    listed[rank] = true;
    order.push_back(remaining[rank]);
  };
  for (Reader r(order_entry_of(t).ranks); r.left() >= sizeof(std::uint16_t);) list(r.u16());
  for (std::size_t rank = 0; rank < remaining.size(); rank++) list(rank);
  return order;
}

bool is_stored_as_declared(const Table& t) { return !has_dropped_columns(t) && order_entry_of(t).bytes == 0; }

bool same_declaration(const Table& a, const Table& b) {
  return same_definition(a, b) && order_entry_of(a).ranks == order_entry_of(b).ranks;
}

Table as_declared(const Table& t) {
  if (is_stored_as_declared(t)) return t;
  Table declared = t;
  declared.columns.clear();
  declared.added = 0;
  declared.disk = {};
  std::vector<int> places(t.columns.size(), -1);
  for (const std::uint16_t c : declared_columns(t)) {
    places[c] = static_cast<int>(declared.columns.size());
    declared.columns.push_back(t.columns[c]);
  }
  renumber_columns(places, &declared);
  declare_order({}, &declared);
  return declared;
}

TableState as_declared(const TableState& state) {
  if (!state || is_stored_as_declared(*state.table)) return state;
  TableState declared{Definition(as_declared(*state.table)), {state.identity.table}};
  for (const std::uint16_t c : declared_columns(*state.table))
    declared.identity.columns.push_back(state.identity.columns.at(c));
  return declared;
}

void declare_order(const std::vector<std::uint16_t>& order, Table* t) {
  const std::vector<std::uint16_t> remaining = remaining_columns(*t);
  Writer ranks, entry;
  for (const std::uint16_t c : order)
    ranks.u16(static_cast<std::uint16_t>(std::ranges::find(remaining, c) - remaining.begin()));
  if (std::ranges::mismatch(order, remaining).in1 != order.end()) {
    entry.raw(head_of_order());
    entry.bytes32(ranks.view());
  }
  const OrderEntry old = order_entry_of(*t);
  t->server_image.replace(old.at, old.bytes, std::string(entry.view()));
}

void inherit_order(const Table& old, Table* rebuilt) {
  const Bytes ranks = order_entry_of(old).ranks;
  if (ranks.empty() || ranks != order_entry_of(*rebuilt).ranks) return;
  std::vector<std::uint16_t> order;
  for (const std::string& name : old.names(declared_columns(old))) {
    if (const int c = rebuilt->column(name); c >= 0) order.push_back(static_cast<std::uint16_t>(c));
  }
  declare_order(order, rebuilt);
}

void renumber_columns(const std::vector<int>& places, Table* t) {
  const auto is_lost = [&](std::uint16_t& column) {
    const int place = column < places.size() ? places[column] : -1;
    column = static_cast<std::uint16_t>(place);
    return place < 0;
  };
  const auto renumber = [](auto& items, auto goes) {
    for (auto i = items.begin(); i != items.end();) i = goes(*i) ? items.erase(i) : i + 1;
  };
  const auto any_lost = [&](auto& item) { return std::ranges::any_of(item.columns, is_lost); };
  renumber(t->primary_key, is_lost);
  renumber(t->distribution_key, is_lost);
  renumber(t->unique, any_lost);
  renumber(t->fulltext, any_lost);
  renumber(t->foreign, any_lost);
  renumber(t->checks, any_lost);
  renumber(t->ordered,
           [&](OrderedIndex& i) { return std::ranges::any_of(i.parts, is_lost, &OrderedIndex::Part::column); });
}

}  // namespace ndb::meta
