// Positions: MariaDB notes them, may sort them, and reads their rows again. A position holds the row's primary key.
#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

int compare_plain(const store::Value& a, const store::Value& b) {
  if (a.kind == store::Value::Kind::bytes) return a.bytes.compare(b.bytes);
  if (a.u == b.u) return 0;
  const bool is_less = a.kind == store::Value::Kind::int64 ? a.i < b.i : a.u < b.u;
  return is_less ? -1 : 1;
}

// `field` is null for a hidden key.
int compare_as_field(const Binding::BoundField* field, const store::Value& a, const store::Value& b) {
  if (field == nullptr) return compare_plain(a, b);
  // Field_bit can compare only with the value in its record.
  if (field->codec.form() == Form::integer || field->codec.form() == Form::bit) return compare_plain(a, b);
  const std::size_t bytes = field->field->pack_length();
  std::vector<uchar> values(2 * bytes);
  std::string scratch;
  if (!field->codec.write(a, values.data(), &scratch)) return compare_plain(a, b);
  if (!field->codec.write(b, values.data() + bytes, &scratch)) return compare_plain(a, b);
  return field->field->cmp(values.data(), values.data() + bytes);
}

bool is_written_alias(const TABLE_LIST& other, const TABLE& form) {
  if (other.table == nullptr || other.table == &form || other.table->s != form.s) return false;
  return other.prelocking_placeholder == TABLE_LIST::PRELOCK_NONE && !bitmap_is_clear_all(other.table->write_set);
}

Error key_in_record(const Binding& binding, Writer& key) {
  const std::vector<std::uint16_t>& columns = binding.table().shape().key_columns();
  std::vector<store::Value> values(columns.size());
  std::vector<std::string> scratch(columns.size());
  for (std::size_t p = 0; p < columns.size(); p++)
    values[p] = binding.value_in_record(*binding.field_at(columns[p]), &scratch[p]);
  return binding.table().shape().encode_key(values, key);
}

}  // namespace

void ha_ndb::position(const uchar*) {
  store::KeyBuffer buffer;
  const Bytes key = position_.image.empty() ? Bytes() : cluster_table().shape().key_of(position_.image, buffer);
  std::memset(ref, 0, ref_length);
  int2store(ref, static_cast<uint16>(key.size()));
  key.copy(reinterpret_cast<char*>(ref) + sizeof(std::uint16_t), key.size());
  reader().note_position(key);
}

int ha_ndb::rnd_pos(uchar* record, uchar* position) { return reader().read_at(key_at(position), record); }

// A DELETE that collects its rows first deletes them in this order, and a merge of indexes returns them in it.
int ha_ndb::cmp_ref(const uchar* first, const uchar* second) {
  Bytes a = key_at(first), b = key_at(second);
  const int by_bytes = a.compare(b);
  if (by_bytes == 0 || a.empty() || b.empty()) return by_bytes;
  const store::RowShape& shape = cluster_table().shape();
  for (std::size_t p = 0; p < shape.key_columns().size(); p++) {
    const std::uint16_t column = shape.key_columns()[p];
    const Binding::BoundField* field = binding_->field_at(column);
    const int order = compare_as_field(field, shape.next_of_key(a, column), shape.next_of_key(b, column));
    if (order == 0) continue;
    if (field == nullptr) return order;
    const KEY_PART_INFO& part = table->key_info[table_share->primary_key].key_part[p];
    return (part.key_part_flag & HA_REVERSE_SORT) != 0 ? -order : order;
  }
  return by_bytes;
}

// MariaDB notes the positions for all aliases, and then updates one alias after the other.
int ha_ndb::tell_aliases_of_update() {
  THD* thd = ha_thd();
  if (thd->lex->sql_command != SQLCOM_UPDATE_MULTI || table_share->primary_key == MAX_KEY) return 0;
  for (const TABLE_LIST* other = thd->lex->query_tables; other != nullptr; other = other->next_global) {
    if (!is_written_alias(*other, *table)) continue;
    if (!is_key_used(table, table_share->primary_key, table->write_set)) return 0;
    warn_as_unportable(thd, "the statement assigns the primary key of a table that it updates through two aliases");
    if (definition().hidden_key() >= 0) return 0;
    Writer key;
    if (const Error e = key_in_record(*binding_, key); e != Error::ok) return fail({e, {}});
    store::KeyBuffer buffer;
    const Bytes old_key = cluster_table().shape().key_of(position_.image, buffer);
    static_cast<ha_ndb*>(other->table->file)->reader().note_move(old_key, key.view());
  }
  return 0;
}

}  // namespace ndb::mariadb
