#include "load/row_builder.h"

#include <algorithm>
#include <sstream>

#include "base/text.h"
#include "load/server_types.h"
#include "load/spelling.h"
#include "meta/declared.h"
#include "store/domain.h"
#include "store/text.h"
#include "store/time_fraction.h"
#include "meta/listed.h"
#include "store/long_value.h"

namespace ndb::loading {

Failure RowBuilder::begin(std::shared_ptr<const meta::Table> table, RowOptions options) {
  auto shape = store::RowShape::make(*table);
  if (!shape) return shape.failure();
  shape_ = std::move(*shape);
  table_ = std::move(table);
  options_ = std::move(options);
  values_.resize(table_->columns.size());
  scratch_.resize(table_->columns.size());
  named_by_.clear();
  notes_.clear();
  if (!options_.obeys_server_types) return {};
  for (schema::FieldNote& note : schema::field_notes(*table_)) {
    notes_.resize(table_->columns.size());
    if (const int column = find_column(note.name); column >= 0)
      notes_[static_cast<std::size_t>(column)] = std::move(note);
  }
  return {};
}

int RowBuilder::find_column(Bytes name) const {
  const auto& all = table_->columns;
  const auto c = std::find_if(all.begin(), all.end(), [&](const auto& x) { return same_name(x.name, name); });
  return c == all.end() ? -1 : static_cast<int>(c - all.begin());
}

Failure RowBuilder::name_fields(const std::vector<std::string>& names) {
  const auto& columns = table_->columns;
  named_by_.clear();
  field_column_.clear();
  std::vector<bool> named(columns.size());
  const std::vector<std::uint16_t> declared = declared_columns(*table_);
  for (std::size_t i = 0; i < (names.empty() ? declared.size() : names.size()); i++) {
    if (names.empty() && columns[declared[i]].hidden) continue;
    const int c = names.empty() ? declared[i] : find_column(names[i]);
    if (c < 0) return {Error::no_such_column, "table '" + table_->name + "' has no column '" + names[i] + "'"};
    const auto column = static_cast<std::uint16_t>(c);
    if (named[column]) return {Error::bad_definition, "column '" + columns[column].name + "' is named twice"};
    named[column] = true;
    field_column_.push_back(column);
  }
  key_takes_time_ =
      std::ranges::any_of(table_->primary_key, [&](std::uint16_t c) { return !named[c] && columns[c].now_by_default; });
  defaults_.assign(columns.size(), store::Value::null());
  default_text_.assign(columns.size(), "");
  for (std::size_t c = 0; c < columns.size(); c++) {
    if (named[c]) continue;
    if (Failure f = notes_.empty() ? Failure{} : schema::check_default_is_known(*table_, columns[c])) return f;
    if (is_dropped(columns[c])) {
      defaults_[c] = store::blank_value(columns[c]);
    } else if (columns[c].default_value) {
      store::value_from_text(columns[c], *columns[c].default_value, &defaults_[c], &default_text_[c]);
    } else if (columns[c].now_by_default && !options_.now.empty()) {
      store::value_from_text(columns[c], store::time_for(columns[c], options_.now), &defaults_[c], &default_text_[c]);
    } else if (!columns[c].nullable && !columns[c].auto_increment && !columns[c].hidden) {
      return {Error::null_in_not_null, "column '" + columns[c].name + "' has no default and no field"};
    }
  }
  return {};
}

RowBuilder::Header RowBuilder::looks_like_header(const Record& r) {
  std::vector<bool> named(table_->columns.size());
  for (const TextField& f : r.fields) {
    const int c = f.kind == TextField::Kind::null ? -1 : find_column(f.text);
    if (c < 0 || named[static_cast<std::size_t>(c)]) return Header::no;
    named[static_cast<std::size_t>(c)] = true;
  }
  return fits(r) ? Header::perhaps : Header::yes;
}

bool RowBuilder::fits(const Record& r) {
  std::string why;
  return set_values(r, &why) && !try_values();
}

Failure RowBuilder::try_values() {
  for (std::size_t c = 0; c < values_.size(); c++) {
    const meta::Column& column = table_->columns[c];
    if (is_long(column.type) && table_->side != 0 && !values_[c].is_null())
      values_[c] = store::Value::of_bytes(column.domain == meta::Domain::json ? "0" : "");
    if (column.auto_increment && values_[c].is_null()) values_[c] = store::Value::of_int(1);
    if (column.hidden && values_[c].is_null()) values_[c] = store::Value::of_bytes({});
  }
  image_.clear();
  const Error e = shape_.encode(values_, image_);
  return e == Error::ok ? Failure{} : shape_.explain(values_, e);
}

// JSON names the columns in each row; most rows name the same ones.
std::string RowBuilder::name_by_record(const Record& r) {
  if (std::equal(r.names.begin(), r.names.end(), named_by_.begin(), named_by_.end())) return {};
  std::vector<std::string> names(r.names.begin(), r.names.end());
  if (const Failure f = name_fields(names)) return f.sentence();
  named_by_ = std::move(names);
  return {};
}

bool RowBuilder::set_value(std::uint16_t column, const TextField& f, std::string* why) {
  const meta::Column& c = table_->columns[column];
  const bool null_word = f.kind == TextField::Kind::bare && f.text == options_.null_text;
  if (f.kind == TextField::Kind::null ||
      (null_word &&
       (c.nullable || !f.text.empty() || !(store::is_variable(c.type) || c.type == meta::Type::character)))) {
    if (!c.nullable && !c.auto_increment) *why = "column '" + c.name + "' is not nullable";
    values_[column] = store::Value::null();
    return why->empty();
  }
  if (f.kind == TextField::Kind::reference) {
    store::LongValue value;
    if (!(std::istringstream(std::string(f.text)) >> value.id >> value.bytes >> value.checksum))
      *why = "column '" + c.name + "': a malformed reference";
    values_[column] = store::Value::of_reference(scratch_[column] = value.reference());
    return why->empty();
  }
  const bool hex = f.kind == TextField::Kind::hex || (is_binary(c.type) && !options_.raw_binary && !f.text.empty());
  if (!hex) {
    Bytes text = f.text;
    if (c.type == meta::Type::tinyint) text = same_name(text, "true") ? "1" : same_name(text, "false") ? "0" : text;
    if (options_.cuts_times) text = store::cut_fraction(c, text, &scratch_[column]);
    const bool is_error_member = c.domain == meta::Domain::enumeration && text == store::error_member(c.members);
    if (options_.takes_stored_values && (is_error_member || c.domain == meta::Domain::json))
      return values_[column] = store::Value::of_bytes(text), true;
    if (store::value_from_text(c, text, &values_[column], &scratch_[column]) == Error::ok) return true;
    *why = "column '" + c.name + "': '" + shown(f.text) + "' is not a value of its type; " + store::what_it_takes(c);
    return false;
  }
  scratch_[column].clear();
  if (!store::bytes_from_hex(f.text, &scratch_[column])) {
    *why = "column '" + c.name + "': '" + shown(f.text) + "' is not 0x and hexadecimal digits (see --binary)";
    return false;
  }
  values_[column] = store::Value::of_bytes(scratch_[column]);
  return true;
}

bool RowBuilder::set_noted_value(std::uint16_t column, const TextField& f, std::string* why) {
  const meta::Column& c = table_->columns[column];
  if (auto bytes = f.kind != TextField::Kind::hex ? bytes_of_text(notes_[column], f.text) : std::nullopt) {
    scratch_[column] = std::move(*bytes);
    values_[column] = store::Value::of_bytes(scratch_[column]);
    return true;
  }
  if (!set_value(column, f, why)) return false;
  if (fit_to_type(notes_[column], c, &values_[column], &scratch_[column])) return true;
  *why = "column '" + c.name + "': '" + shown(f.text) + "' is not a value of its type in MariaDB";
  return false;
}

bool RowBuilder::set_values(const Record& r, std::string* why) {
  why->clear();
  if (!r.names.empty()) *why = name_by_record(r);
  if (why->empty() && r.fields.size() != field_column_.size()) {
    *why = fmt::format("{}{}{} expected", r.fields.size(), r.fields.size() == 1 ? " field, " : " fields, ",
                       field_column_.size());
  }
  if (!why->empty()) return false;
  values_ = defaults_;
  for (std::size_t i = 0; i < r.fields.size(); i++) {
    const std::uint16_t column = field_column_[i];
    if (!(notes_.empty() ? set_value(column, r.fields[i], why) : set_noted_value(column, r.fields[i], why)))
      return false;
  }
  return true;
}

Bytes RowBuilder::build(const Record& r, std::string* why) {
  if (!set_values(r, why)) return {};
  has_new_key_ = key_takes_time_;
  for (const std::uint16_t c : table_->primary_key) has_new_key_ |= values_[c].is_null();
  if (options_.dry_run) {
    if (const Failure f = try_values()) *why = f.sentence();
    return {};
  }
  image_.clear();
  Failure f = options_.encode ? options_.encode(values_, image_) : Failure{shape_.encode(values_, image_), {}};
  if (!f) return image_.view();
  *why = (options_.encode ? f : shape_.explain(values_, f.error)).sentence();
  return {};
}

}  // namespace ndb::loading
