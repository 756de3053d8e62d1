#include "binding.h"

#include "errors.h"

#include "client/side_table.h"
#include "schema/mariadb_dialect.h"
#include "meta/declared.h"
#include "schema/key_order.h"
#include "meta/server_image.h"
#include "read_ahead.h"

namespace ndb::mariadb {
namespace {

constexpr uint kFieldsInWord = 8 * sizeof(my_bitmap_map);

// It may say yes in vain, but not for a BLOB, whose value may have to be fetched.
bool is_key_field(const Field& field, uint key) {
  if (key == MAX_KEY || (field.flags & PART_KEY_FLAG) == 0) return false;
  if ((field.flags & BLOB_FLAG) == 0) return true;
  const KEY& info = field.table->key_info[key];
  return !is_fulltext(info) && std::ranges::count(std::span(info.key_part, info.user_defined_key_parts),
                                                  field.field_index + 1, &KEY_PART_INFO::fieldnr) != 0;
}

// One text has several compressed forms.
bool differs(const Binding::BoundField& f, const uchar* before, const uchar* after) {
  if (f.field->compression_method() == nullptr) return f.field->cmp_binary(before + f.offset, after + f.offset) != 0;
  store::Value was, is;
  std::string old_text, new_text;
  if (!f.codec.read(before + f.offset, &was, &old_text) || !f.codec.read(after + f.offset, &is, &new_text)) return true;
  return was.bytes != is.bytes;
}

}  // namespace

bool is_in_ordered_index(const meta::Table& t, std::string_view column) {
  if (t.alteration.target && is_in_ordered_index(*t.alteration.target, column)) return true;
  const int number = t.column(column);
  return std::ranges::any_of(t.ordered, [&](const meta::OrderedIndex& i) {
    return std::ranges::count(i.parts, number, &meta::OrderedIndex::Part::column) != 0;
  });
}

Result<std::unique_ptr<Binding>> Binding::make(TABLE& table, std::shared_ptr<const KnownTable> known) {
  std::unique_ptr<Binding> binding(new Binding(table, std::move(known)));
  if (!binding->bind_fields() || !binding->bind_keys()) return Failure{Error::no_such_table, {}};
  return binding;
}

bool Binding::bind_fields() {
  const meta::Table& t = table().definition();
  by_field_.assign(form_.s->fields, -1);
  for (Field** f = form_.field; *f != nullptr; f++) {
    if (!is_stored(**f)) continue;
    const int found = t.column(view_of((*f)->field_name));
    if (found < 0 || !form_of(**f)) return false;
    const auto column = static_cast<std::uint16_t>(found);
    by_field_[(*f)->field_index] = static_cast<int>(fields_.size());
    fields_.push_back({*f, FieldCodec(**f, t.columns[column]), column, (*f)->offset(form_.record[0]),
                       is_in_ordered_index(t, t.columns[column].name)});
  }
  values_.resize(t.columns.size());
  encoded_.resize(fields_.size());
  key_parts_.resize(MAX_REF_PARTS);
  for (Decoded& d : decoded_) d.scratch.resize(fields_.size());
  return true;
}

void Binding::bind_digests(uint key) {
  const meta::Table& t = table().definition();
  if (std::ranges::none_of(t.columns, schema::is_digest)) return;
  BoundKey& bound = keys_[key];
  const std::span<const KEY_PART_INFO> parts = declared_parts(form_, key);
  for (std::size_t p = 0; p < parts.size(); p++) {
    if (!Digest::is_possible(*form_.field[parts[p].fieldnr - 1])) continue;
    const Digest digest(form_, parts[p]);
    const int column = t.column(digest.column().name);
    if (column < 0) continue;
    digests_.try_emplace(static_cast<std::uint16_t>(column), BoundDigest{digest});
    // Another key may hold the same part as it is.
    int indexed = bound.order != nullptr ? bound.order->column(p) : -1;
    if (bound.unique >= 0) indexed = t.unique[static_cast<std::size_t>(bound.unique)].columns.at(p);
    if (indexed != column) continue;
    bound.digests.resize(parts.size());
    bound.digests[p] = digest;
  }
}

bool Binding::bind_keys() {
  const meta::Table& t = table().definition();
  for (uint k = 0; k < form_.s->keys; k++) {
    const KEY& key = form_.key_info[k];
    const std::string_view name = view_of(key.name);
    BoundKey& bound = keys_.emplace_back();
    if (is_fulltext(key)) {
      bound.fulltext = static_cast<std::size_t>(std::ranges::find(t.fulltext, name, &meta::FullTextIndex::name) -
                                                t.fulltext.begin());
      if (bound.fulltext == t.fulltext.size()) return false;
      continue;
    }
    const meta::OrderedIndex* order = nullptr;
    bound.primary = name == schema::kPrimaryKey && t.hidden_key() < 0;
    if (bound.primary) order = schema::key_order(t, schema::keys_of(t).front());
    for (std::size_t i = 0; i < t.unique.size(); i++) {
      if (!same_name(schema::shown_name(t, t.unique[i]), name)) continue;
      bound.unique = static_cast<int>(i);
      order = schema::key_order(t, t.unique[i]);
    }
    if ((bound.primary || bound.unique >= 0) && (key.algorithm == HA_KEY_ALG_HASH || is_long_unique(key))) continue;
    for (const meta::OrderedIndex& index : t.ordered) {
      if (same_name(schema::shown_name(index), name)) order = &index;
    }
    if (order == nullptr) return false;
    bound.is_being_built = !order->ready;
    if (bound.is_being_built) continue;
    bound.order = table().orders()[static_cast<std::size_t>(order - t.ordered.data())].get();
  }
  for (uint k = 0; k < form_.s->keys; k++) bind_digests(k);
  return fields_.size() + digests_.size() + (t.hidden_key() >= 0 ? 1 : 0) == declared_columns(t).size();
}

const Digest* Binding::digest(uint key, uint part) const {
  if (part >= keys_[key].digests.size()) return nullptr;
  const std::optional<Digest>& found = keys_[key].digests[part];
  return found ? &*found : nullptr;
}

bool Binding::has_own_order(uint key, uint part) const {
  return digest(key, part) != nullptr || typelib_of(*form_.s->key_info[key].key_part[part].field) != nullptr;
}

bool Binding::has_own_order(uint key) const {
  for (uint p = 0; p < declared_parts(form_, key).size(); p++) {
    if (has_own_order(key, p)) return true;
  }
  return false;
}

bool Binding::read_key(uint key, uint part, const uchar* at, store::Value* value, std::string* scratch) const {
  const KEY_PART_INFO& info = form_.key_info[key].key_part[part];
  const Digest* digested = digest(key, part);
  if (digested == nullptr) return bound(*info.field)->codec.read_key(info, at, value, scratch);
  *value = digested->of_key(info, at, scratch);
  return true;
}

const Binding::BoundField* Binding::bound(const Field& field) const {
  const int place = by_field_[field.field_index];
  return place < 0 ? nullptr : &fields_[static_cast<std::size_t>(place)];
}

uint Binding::key_of_unique(std::size_t index) const {
  const auto found = std::ranges::find(keys_, static_cast<int>(index), &BoundKey::unique);
  return found == keys_.end() ? MAX_KEY : static_cast<uint>(found - keys_.begin());
}

const Binding::BoundField* Binding::field_of(Item* item) const {
  item = item->real_item();
  if (item->type() != Item::FIELD_ITEM) return nullptr;
  const Field* field = static_cast<Item_field*>(item)->field;
  if (field == nullptr || field->table != &form_ || field->compression_method() != nullptr) return nullptr;
  // MariaDB computes a virtual column anew for each read, and the result can depend on the session's settings.
  return field->stored_in_db() ? bound(*field) : nullptr;
}

const Binding::BoundField* Binding::field_at(std::uint16_t column) const {
  const auto found = std::ranges::find(fields_, column, &BoundField::column);
  return found == fields_.end() ? nullptr : &*found;
}

store::Value Binding::value_in_record(const BoundField& f, std::string* scratch) const {
  store::Value value;
  return !f.field->is_null() && f.codec.read(form_.record[0] + f.offset, &value, scratch) ? value : store::Value();
}

const store::SortOrder* Binding::primary_order() const {
  if (form_.s->primary_key != MAX_KEY) return keys_[form_.s->primary_key].order;
  const std::vector<meta::OrderedIndex>& indexes = table().definition().ordered;
  for (std::size_t i = 0; i < indexes.size(); i++) {
    if (indexes[i].ready && indexes[i].name == schema::kInsertionOrder) return table().orders()[i].get();
  }
  return nullptr;
}

bool Binding::changes(Bytes old_image, const uchar* before, const uchar* after) const {
  return std::ranges::any_of(fields_, [&](const BoundField& f) {
    const bool is_null = f.field->is_null_in_record(after);
    if (f.field->is_null_in_record(before) != is_null) return true;
    if (is_null) return false;
    if (differs(f, before, after)) return true;
    // `before` is empty in place of a long value that decode() has not fetched.
    store::Value value;
    std::string scratch;
    return bitmap_is_set(form_.write_set, f.field->field_index) && table().shape().get(old_image, f.column).reference &&
           f.codec.read(after + f.offset, &value, &scratch) && value.bytes.empty();
  });
}

std::size_t Binding::key_bytes_max() const {
  std::size_t bytes = 0;
  for (const std::uint16_t c : table().definition().primary_key) bytes += table().shape().column(c).bytes + 2u;
  return bytes;
}

Binding::Fields Binding::read_fields(uint key) const {
  Fields fields(form_.read_set->bitmap, form_.read_set->bitmap + no_words_in_map(form_.read_set));
  for (const BoundField& f : fields_) {
    const uint i = f.field->field_index;
    if (is_key_field(*f.field, key)) fields[i / kFieldsInWord] |= my_bitmap_map{1} << i % kFieldsInWord;
  }
  return fields;
}

bool Binding::covers(const Fields& fields) const {
  for (std::size_t i = 0; i < fields.size(); i++) {
    if ((form_.read_set->bitmap[i] & ~fields[i]) != 0) return false;
  }
  return true;
}

std::vector<std::uint16_t> Binding::columns_of(const Fields& fields) const {
  std::vector<std::uint16_t> columns;
  for (const BoundField& f : fields_) {
    const uint i = f.field->field_index;
    if ((fields[i / kFieldsInWord] >> i % kFieldsInWord & 1) != 0) columns.push_back(f.column);
  }
  if (columns.size() == fields_.size()) return {};
  columns.push_back(table().definition().primary_key.front());
  return columns;
}

Failure Binding::decode(Bytes image, const Decoding& to, handler::Transaction& x) {
  Decoded& kept = decoded_[to.record == form_.record[0] ? 0 : 1];
  if (form_.s->blob_fields != 0) image = kept.image.assign(image);
  std::memcpy(to.record, form_.s->default_values, form_.s->null_bytes);
  const store::RowShape& shape = table().shape();
  for (std::size_t i = 0; i < fields_.size(); i++) {
    const BoundField& f = fields_[i];
    const bool is_read = bitmap_is_set(form_.read_set, f.field->field_index) || is_key_field(*f.field, to.key);
    if (!is_read && !to.whole) continue;
    store::Value value = shape.get(image, f.column);
    if (f.field->null_ptr != nullptr) {
      uchar& flags = to.record[f.field->null_offset()];
      flags = static_cast<uchar>(value.is_null() ? flags | f.field->null_bit : flags & ~f.field->null_bit);
    }
    if (value.is_null()) {
      std::memcpy(to.record + f.offset, form_.s->default_values + f.offset, f.field->pack_length());
      continue;
    }
    if (value.reference) {
      std::string& whole = kept.scratch[i];
      whole.clear();
      const bool needed = is_read || bitmap_is_set(form_.write_set, f.field->field_index);
      if (needed) {
        const handler::CommittedRows rows = x.read_view().values_of(table(), image, to.whole || to.locked);
        const auto take = [&](Bytes piece) { whole += piece; };
        Failure failure = to.ahead != nullptr ? to.ahead->read_value(rows, f.column, value, &whole)
                                              : rows.read_value(table(), value, take);
        if (failure) return failure;
      }
      value = store::Value::of_bytes(whole);
    }
    if (!f.codec.write(value, to.record + f.offset, &kept.scratch[i])) return has_no_such_value(*f.field, "MariaDB");
  }
  return {};
}

Failure Binding::encode(const uchar* record, Bytes old_image, handler::Transaction& x, Writer& image) {
  const store::RowShape& shape = table().shape();
  if (const int hidden = table().definition().hidden_key(); hidden >= 0) {
    const auto column = static_cast<std::uint16_t>(hidden);
    values_[column] = old_image.empty() ? store::Value::null() : shape.get(old_image, column);
  }
  for (std::size_t i = 0; i < fields_.size(); i++) {
    const BoundField& f = fields_[i];
    store::Value& value = values_[f.column];
    if (!old_image.empty() && is_long(f.codec.column().type) && !bitmap_is_set(form_.write_set, f.field->field_index)) {
      value = shape.get(old_image, f.column);
    } else if (f.field->is_null_in_record(record)) {
      value = store::Value::null();
    } else if (!f.codec.read(record + f.offset, &value, &encoded_[i])) {
      return has_no_such_value(*f.field, "ENGINE=NDB");
    } else if (f.codec.is_zero_timestamp(value) && !old_image.empty()) {
      if (const store::Value old = shape.get(old_image, f.column); f.codec.is_zero_timestamp(old)) value = old;
    } else if (f.ordered && !f.codec.has_own_order() && !f.codec.orders_alike(value)) {
      return unsupported(
          fmt::format("a date with a zero month or day in the indexed column '{}'", f.field->field_name.str));
    }
  }
  encode_digests(record, old_image);
  image.clear();
  x.begin();
  return form_.found_next_number_field != nullptr
             ? x.client().encode_numbered(table(), values_, old_image.empty(), image)
             : x.client().encode(table(), values_, old_image.empty(), image);
}

void Binding::encode_digests(const uchar* record, Bytes old_image) {
  for (auto& [column, d] : digests_) {
    const Field& field = d.digest.field();
    const bool may_be_unread = !old_image.empty() && is_long(bound(field)->codec.column().type);
    const bool stays = may_be_unread && !bitmap_is_set(form_.write_set, field.field_index);
    values_[column] = stays ? table().shape().get(old_image, column) : d.digest.of_record(record, &d.scratch);
  }
}

void Binding::values_in_record(uint key, std::vector<store::Value>* values) {
  const std::span<const KEY_PART_INFO> parts = declared_parts(form_, key);
  values->resize(parts.size());
  for (uint p = 0; p < parts.size(); p++) {
    const Digest* digested = digest(key, p);
    (*values)[p] = digested != nullptr ? digested->of_record(form_.record[0], &key_parts_[p])
                                       : value_in_record(*bound(*parts[p].field), &key_parts_[p]);
  }
}

bool Binding::values_of(uint key, const uchar* tuple, std::vector<store::Value>* values) {
  const KEY& info = form_.key_info[key];
  if (is_long_unique(info)) {
    values_in_record(key, values);
    return std::ranges::none_of(*values, &store::Value::is_null);
  }
  values->resize(info.user_defined_key_parts);
  for (uint p = 0; p < info.user_defined_key_parts; p++) {
    const KEY_PART_INFO& part = info.key_part[p];
    const uchar* at = tuple + (part.null_bit != 0 ? 1 : 0);
    if (!read_key(key, p, at, &(*values)[p], &key_parts_[p])) return false;
    tuple += part.store_length;
  }
  return true;
}

}  // namespace ndb::mariadb
