#include "sql/encode_row.h"

#include <cmath>

#include "base/text.h"
#include "client/filled_columns.h"
#include "meta/field_notes.h"
#include "sql/convert.h"
#include "sql/exact.h"
#include "store/text.h"

namespace ndb::sql {

bool is_named(const VirtualTable& t) {
  const WriteHead& head = t.state->head;
  return same_name(head.table, t.name) && (head.schema.empty() || same_name(head.schema, t.schema));
}

bool has_stamps(const client::Table& table) {
  return table.has_filled_columns() && std::ranges::any_of(table.definition().columns, &meta::Column::now_on_update);
}

// ON UPDATE CURRENT_TIMESTAMP. The assignments of a trigger are not known.
static Failure stamp_update(VirtualTable& t, const std::string& old_key, Writer* image) {
  Session::State& s = *t.state;
  const auto old = s.unread.find({t.table.id(), old_key});
  if (old == s.unread.end()) return {};
  const auto assigned = [&](std::uint16_t c) {
    return is_named(t) && s.head.assigned.contains(lowered(t.table.definition().columns[c].name));
  };
  return client::FilledColumns(*s.cluster, t.table).stamp(old->second, assigned, image);
}

// In MySQL, 0x4142 is two bytes. In SQLite it is the number 16706, and a binary column would get these digits.
static Failure check_number_for_bytes(const WriteHead& head, const meta::Column& binary, sqlite3_value* v) {
  if (!head.has_hexadecimal || sqlite3_value_type(v) != SQLITE_INTEGER) return {};
  return {Error::bad_definition,
          "column '" + binary.name + "' is binary, and 0x4142 is a number here; write bytes as x'4142'"};
}

// Through the extension, SQLite has turned a long constant into a double before the column gets it.
static Failure check_no_digits_are_lost(const WriteHead& head, const meta::Column& column, sqlite3_value* v) {
  if (sqlite3_value_type(v) != SQLITE_FLOAT || !type_of(column).number()) return {};
  const double given = std::fabs(sqlite3_value_double(v));
  const std::optional<Number> rounded = Number::of_double(given);
  if (!rounded) return {};
  for (const std::string& text : head.long_numbers) {
    if (!is_double_of(text, given)) continue;
    const std::optional<Number> meant = Number::parse(text);
    if (meant && meant->rounded(column.scale) == rounded->rounded(column.scale)) continue;
    return {Error::value_out_of_range,
            fmt::format("SQLite would round the constant {} for column '{}'; put it in quotes", text, column.name)};
  }
  return {};
}

Failure encode_row(VirtualTable& t, const std::string* old_key, sqlite3_value** columns, Writer* image) {
  const bool insert = old_key == nullptr;
  const auto& named = t.state->head.columns;
  const auto catalog = insert ? t.state->cluster->catalog() : nullptr;  // for the newest defaults
  const auto& definition = (insert ? handler::newest(t.table, *catalog) : t.table.definition()).columns;
  std::vector<store::Value>& values = t.encoded.values;
  std::vector<std::string>& scratch = t.encoded.scratch;
  values.resize(t.table.definition().columns.size());
  scratch.resize(values.size());
  for (std::string& s : scratch) s.clear();
  t.numbered = -1;
  for (const std::size_t i : t.declared) {
    sqlite3_value* const given = *columns++;
    if (!insert && is_plain_integer(definition[i].type) && sqlite3_value_type(given) == SQLITE_INTEGER) {
      values[i] = store::Value::of_int(sqlite3_value_int64(given));  // nothing below concerns it
      continue;
    }
    if (is_binary(definition[i].type)) {
      if (Failure f = check_number_for_bytes(t.state->head, definition[i], given)) return f;
    }
    if (!t.state->head.long_numbers.empty()) {
      if (Failure f = check_no_digits_are_lost(t.state->head, definition[i], given)) return f;
    }
    if (Error e = from_sqlite(definition[i], given, &values[i], &scratch[i]); e != Error::ok) {
      if (e == Error::value_out_of_range) return store::out_of_range(definition[i]);
      return {e, "column '" + definition[i].name + "': " + std::string(error_info(e).sentence)};
    }
    const bool has_default = definition[i].default_value || definition[i].now_by_default;
    if (insert && values[i].is_null() && has_default && !is_named(t))
      return {Error::illegal_change, "an INSERT in a trigger must give column '" + definition[i].name +
                                         "' a value, because NULL and its default look the same there"};
    const bool left_out = insert && values[i].is_null() && has_default && named &&
                          !named->contains(lowered(t.table.definition().columns[i].name));  // as SQLite knows it
    if (insert && values[i].is_null() && !has_default && named && !named->contains(lowered(definition[i].name))) {
      if (Failure f = schema::check_default_is_known(t.table.definition(), definition[i])) return f;
    }
    if (left_out && definition[i].default_value) {
      store::value_from_text(definition[i], *definition[i].default_value, &values[i], &scratch[i]);
    } else if (left_out) {
      store::value_from_text(definition[i], store::time_for(definition[i], t.state->time_now()), &values[i],
                             &scratch[i]);
    }
    if (!insert && sqlite3_value_nochange(given) != 0 && is_long(definition[i].type)) {
      const auto old = t.state->unread.find({t.table.id(), *old_key});
      if (old != t.state->unread.end()) values[i] = t.table.shape().get(old->second, static_cast<std::uint16_t>(i));
    }
    const bool assigned = insert && values[i].is_null() != (sqlite3_value_type(given) == SQLITE_NULL);
    if (insert && values[i].is_null() && definition[i].auto_increment) t.numbered = static_cast<int>(i);
    const bool numbered = t.numbered == static_cast<int>(i) && !definition[i].hidden;
    if (t.state->returning && is_named(t) && (assigned || numbered))
      return {Error::illegal_change, "RETURNING cannot show the value that column '" + definition[i].name +
                                         "' gets; use last_insert_rowid() or SELECT"};
  }
  const Failure f = t.state->transaction.client().encode(t.table, values, insert, *image);
  return f || insert || !has_stamps(t.table) ? f : stamp_update(t, *old_key, image);
}

}  // namespace ndb::sql
