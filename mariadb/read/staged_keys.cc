#include "staged_keys.h"

#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kStagedBytesMax = 32u << 20;  // in memory at a time

// These engines let a second handler read an open table, as MariaDB does for a merge of indexes.
bool is_scanned_temporary(const TABLE& table) {
  constexpr legacy_db_type kEngines[] = {DB_TYPE_INNODB, DB_TYPE_MYISAM, DB_TYPE_ARIA, DB_TYPE_HEAP};
  if (table.s->tmp_table != TRANSACTIONAL_TMP_TABLE && table.s->tmp_table != NON_TRANSACTIONAL_TMP_TABLE) return false;
  if (std::ranges::count(kEngines, table.file->ht->db_type) == 0) return false;
  return table.file->inited == ::handler::RND && table.file->get_lock_type() != F_WRLCK;
}

bool can_supply(Field& source, const Binding::BoundField& target) {
  const std::optional<Form> form = form_of(source);
  if (!form || !source.stored_in_db() || *form == Form::blob) return false;
  const auto is_text = [](Form f) { return f == Form::padded || f == Form::varying; };
  if (is_text(*form)) return is_text(target.codec.form());
  return *form == target.codec.form() && (*form == Form::integer || source.eq_def(target.field));
}

// Makes a key of each record of the temporary table.
class StagedKeyMaker {
 public:
  explicit StagedKeyMaker(const StagedKeys::Target& target) : lookups_(target.lookups) {
    const TABLE_REF& ref = target.tab.ref;
    if (!target.binding.key(static_cast<uint>(ref.key)).digests.empty()) return;
    values_.resize(ref.key_parts);
    scratch_.resize(ref.key_parts);
    const KEY_PART_INFO* part = target.binding.form().key_info[ref.key].key_part;
    const uchar* at = ref.key_buff;
    for (uint p = 0; p < ref.key_parts; at += part[p++].store_length) {
      const Binding::BoundField& column = *target.binding.bound(*part[p].field);
      if (ref.items[p]->const_item() ? add_constant(p, part[p], column, at) : add_column(p, ref.items[p], column))
        continue;
      source_ = nullptr;
      return;
    }
  }

  TABLE* source() const { return source_; }  // null: the keys come from somewhere else
  bool make(const uchar* record, std::string* key) {
    return std::ranges::all_of(columns_, [&](const Column& c) { return read(c, record); }) &&
           lookups_.encode(values_, key);
  }

 private:
  struct Column {
    std::size_t part;
    Field* field;
    FieldCodec codec;
  };

  bool add_constant(std::size_t p, const KEY_PART_INFO& part, const Binding::BoundField& column, const uchar* at) {
    const bool is_nullable = part.null_bit != 0;
    if (is_nullable && *at != 0) return false;
    return column.codec.read_key(part, at + (is_nullable ? 1 : 0), &values_[p], &scratch_[p]);
  }
  bool add_column(std::size_t p, Item* item, const Binding::BoundField& column) {
    while (item != nullptr && (item = item->real_item())->type() == Item::CACHE_ITEM)
      item = static_cast<Item_cache*>(item)->get_example();
    if (item == nullptr || item->type() != Item::FIELD_ITEM) return false;
    Field& field = *static_cast<Item_field*>(item)->field;
    if (source_ != nullptr ? field.table != source_ : !is_scanned_temporary(*field.table)) return false;
    if (!can_supply(field, column)) return false;
    source_ = field.table;
    columns_.push_back({p, &field, FieldCodec(field, column.codec.column())});
    return true;
  }
  bool read(const Column& c, const uchar* record) {
    if (c.field->is_null_in_record(record)) return false;
    return c.codec.read(record + c.field->offset(source_->record[0]), &values_[c.part], &scratch_[c.part]);
  }

  const client::Lookups& lookups_;
  TABLE* source_ = nullptr;
  std::vector<Column> columns_;
  std::vector<store::Value> values_;
  std::vector<std::string> scratch_;
};

// Calls each(record) until it returns false. An error ends it early; the statement's own scan will report that.
void scan_with_clone(TABLE& table, const std::function<bool(const uchar*)>& each) {
  THD* thd = table.in_use;
  SCOPE_VALUE(table.status, table.status);
  ::handler* const clone = table.file->clone(table.s->normalized_path.str, thd->mem_root);
  if (clone == nullptr) return;
  std::vector<uchar> record(table.s->default_values, table.s->default_values + table.s->rec_buff_length);
  if (clone->ha_external_lock(thd, F_RDLCK) == 0) {
    if (clone->ha_rnd_init(true) == 0) {
      while (thd->killed == NOT_KILLED && clone->ha_rnd_next(record.data()) == 0 && each(record.data())) {
      }
      clone->ha_rnd_end();
    }
    clone->ha_external_unlock(thd);
  }
  clone->ha_close();
  delete clone;
}

}  // namespace

// False: there are no more.
bool StagedKeys::read_more(const Target& target) {
  if (std::exchange(has_ended_, true)) return false;
  if (target.tab.join->thd->lex->limit_rows_examined != nullptr) return false;  // it would count these rows
  StagedKeyMaker maker(target);
  if (maker.source() == nullptr) return false;
  keys_.clear();
  position_ = 0;
  ha_rows row = 0;
  std::string key;
  scan_with_clone(*maker.source(), [&](const uchar* record) {
    if (row++ < rows_read_) return true;
    if (maker.make(record, &key)) keys_.bytes32(key);
    has_ended_ = keys_.size() < kStagedBytesMax;
    return has_ended_;
  });
  rows_read_ = row;
  return true;
}

bool StagedKeys::go_behind(Bytes key) {
  for (Reader rest(keys_.view().substr(position_)); rest.left() > 0;) {
    if (rest.bytes32() != key) continue;
    position_ = keys_.size() - rest.left();
    return true;
  }
  return false;
}

void StagedKeys::each_after(Bytes key, const Target& target, const handler::Prefetcher::EachKey& each) {
  while (!go_behind(key)) {
    if (read_more(target)) continue;
    position_ = keys_.size();  // the guess was wrong, or the statement scans the table again
    return;
  }
  for (Reader rest(keys_.view().substr(position_)); rest.left() > 0 && each(rest.bytes32());) {
  }
}

}  // namespace ndb::mariadb
