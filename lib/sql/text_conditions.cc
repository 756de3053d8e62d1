#include "sql/text_conditions.h"

#include <algorithm>
#include <unordered_set>

#include "sql/convert.h"
#include "sql/exact.h"
#include "store/collator.h"

namespace ndb::sql {

namespace {

bool is_number(sqlite3_value* v) {
  return sqlite3_value_type(v) == SQLITE_INTEGER || sqlite3_value_type(v) == SQLITE_FLOAT;
}

bool spells_number(sqlite3_value* v) {
  sqlite3_value* copy = sqlite3_value_dup(v);
  const bool number = copy == nullptr || sqlite3_value_numeric_type(copy) != SQLITE_TEXT;
  sqlite3_value_free(copy);
  return number;
}

// Of nested statements, SQLite does not say which one is calling, so all count.
Compared compared(const VirtualTable& t, std::uint16_t column) {
  sqlite3* db = t.state->db;
  Compared all;
  for (sqlite3_stmt* s = sqlite3_next_stmt(db, nullptr); s != nullptr; s = sqlite3_next_stmt(db, s)) {
    const bool paused = sqlite3_data_count(s) > 0;
    if (sqlite3_stmt_busy(s) != 0 && !paused) all |= t.state->comparisons_of(s).of(&t, declared_place(t, column));
  }
  return all;
}

}  // namespace

Failure ignore_doubtful(const VirtualTable& t, std::vector<Condition>* all) {
  for (Condition& c : *all) {
    if (c.origin == Origin::numbers) continue;
    if (c.origin == Origin::plain || (c.origin == Origin::computed && sqlite3_value_frombind(c.value) != 0)) continue;
    const meta::Column& column = t.table.definition().columns[c.column];
    const bool text = is_text(column);
    const Compared how = compared(t, c.column);
    const std::string_view own = collation_in_sqlite(t, c.column);
    c.ignored = !std::ranges::all_of(how.collations, [&](const std::string& name) { return name == own; });
    if (c.origin == Origin::list) {
      c.ignored = c.ignored || how.collations.empty();  // the collation is unknown
      continue;
    }
    if (c.op == '=' && how.in_row_value && (how.row_value_collated || (text && is_number(c.value)))) {
      return {Error::illegal_change, "a row value before IN cannot compare column '" + column.name +
                                         "' with numbers or under another collation; put a + in front of the column"};
    }
    // Texts that spell numbers then equal each other in new ways, and precede all other texts.
    if (text && how.numeric && (c.op != '=' || spells_number(c.value))) c.ignored = true;
  }
  return {};
}

Passes::Passes(const client::Table& table, std::vector<Condition> all) : table_(table), conditions_(std::move(all)) {
  for (std::size_t i = 0; i < conditions_.size(); i++) {
    Condition& c = conditions_[i];
    if (c.ignored) continue;
    if (!is_list(c)) {
      c.value = keep(c.value);
    } else if (List list{i}; read(c, &list)) {
      lists_.push_back(std::move(list));
    } else {
      c.value = nullptr;
    }
    c.ignored = c.value == nullptr;
  }
}

// Null: out of memory.
sqlite3_value* Passes::keep(sqlite3_value* value) {
  return copies_.emplace_back(sqlite3_value_dup(value), sqlite3_value_free).get();
}

bool Passes::read(const Condition& c, List* list) {
  const meta::Column& column = table_.definition().columns[c.column];
  std::unordered_set<std::string> seen;
  sqlite3_value* v = nullptr;
  int status = sqlite3_vtab_in_first(c.value, &v);
  for (; status == SQLITE_OK; status = sqlite3_vtab_in_next(c.value, &v)) {
    const bool has_blobs = c.origin == Origin::numbers && type_of(column).exact();
    if (sqlite3_value_type(v) == SQLITE_NULL || (sqlite3_value_type(v) == SQLITE_BLOB && !has_blobs)) continue;
    store::Value value;
    std::string scratch, stored;
    if (is_text(column) && is_number(v)) return false;
    if (from_sqlite(column, v, &value, &scratch) != Error::ok) {
      if (c.origin == Origin::numbers && names_one_row(table_, {{'=', c.column, v}})) continue;  // no row has it
      return false;
    }
    if (!append_stored(column, value, &stored) || !seen.insert(stored).second) continue;
    if (list->values.emplace_back(std::move(stored), keep(v)).second == nullptr) return false;
  }
  return status == SQLITE_DONE;
}

bool Passes::next() {
  if (std::exchange(begun_, true)) {
    auto list = lists_.rbegin();
    for (; list != lists_.rend() && list->at + 1 >= list->values.size(); ++list) list->at = 0;
    if (list == lists_.rend()) return false;
    list->at++;
  }
  if (std::ranges::any_of(lists_, [](const List& l) { return l.values.empty(); })) return false;
  for (const List& l : lists_) conditions_[l.condition].value = l.values[l.at].second;
  return true;
}

bool Passes::includes(Bytes image) const {
  return std::ranges::all_of(lists_, [&](const List& l) {
    const std::uint16_t c = conditions_[l.condition].column;
    const Bytes stored = table_.shape().stored(image, c);
    const store::Collator* collator = table_.shape().column(c).collator;
    if (collator == nullptr) return stored == l.values[l.at].first;
    std::string key;
    collator->append_key(stored, &key);
    return key == l.values[l.at].first;
  });
}

}  // namespace ndb::sql
