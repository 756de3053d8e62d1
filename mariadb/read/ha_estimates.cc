// What the handler tells the optimiser and SHOW TABLE STATUS.
#include "ha_ndb.h"
#include "partitions.h"
#include "persistent_statistics.h"
#include "plan.h"
#include "selectivity.h"
#include "statement.h"
#include "table_facts.h"

namespace ndb::mariadb {
namespace {

// In MariaDB's unit, the read of a page. A round trip costs as much as some dozens of rows in a scan.
constexpr double kRoundTripCost = 1, kRowCost = 0.05;
constexpr double kKeyByteCost = 1e-6;  // of a row; it only makes MariaDB prefer a global or shorter index

constexpr double kLargeGroupRows = 1000;  // from here on, a loose index scan pays

// How many rows have the same values in the first `parts` parts of a key.
double rows_per_value(const client::TableSummary& summary, const KEY& info, const Binding::BoundKey& key, uint parts) {
  if (parts == 0) return summary.rows;
  if (parts == info.user_defined_key_parts && (key.primary || key.unique >= 0)) return 1;
  if (parts > info.user_defined_key_parts) {  // with columns of the primary key
    if (parts == info.ext_key_parts && (info.ext_key_flags & HA_EXT_NOSAME) != 0) return 1;
    parts = info.user_defined_key_parts;
  }
  const auto known = key.order == nullptr ? summary.rows_per_value.end() : summary.rows_per_value.find(key.order->id());
  return known == summary.rows_per_value.end() || known->second.size() < parts ? summary.rows
                                                                               : known->second[parts - 1];
}

// By default, MariaDB orders a join as if it had no LIMIT. This asks it, for one statement over NDB tables alone, to
// begin with the table of ORDER BY where that promises to be far cheaper.
void plan_for_limit(THD* thd) {
  LEX& statement = *thd->lex;
  ulonglong& gain = thd->variables.optimizer_join_limit_pref_ratio;
  if (gain != 0 || statement.sql_command != SQLCOM_SELECT || statement.query_tables == nullptr ||
      statement.query_tables->next_global == nullptr || !has_limit(statement) ||
      StatementTraits::of(thd).calls_routines || !statement.stmt_var_list.is_empty())
    return;
  for (const TABLE_LIST* t = statement.query_tables; t != nullptr; t = t->next_global) {
    if (t->derived == nullptr && (t->table == nullptr || !is_ours(t->table->file->ht))) return;
  }
  Statement::of(thd).finally([&gain] { gain = 0; });
  gain = kGainForLimit;
}

// Whether the columns of GROUP BY or DISTINCT begin an index, and have few values.
bool has_large_groups(const Binding& binding, const Estimates& summary) {
  const TABLE& form = binding.form();
  const SELECT_LEX* select = form.pos_in_table_list == nullptr ? nullptr : form.pos_in_table_list->select_lex;
  if (select == nullptr || select->join == nullptr || summary.rows < kLargeGroupRows) return false;
  std::set<const Binding::BoundField*> fields;
  for (const ORDER* term = select->join->group_list; term != nullptr; term = term->next)
    fields.insert(binding.field_of(*term->item));
  if (fields.empty() && (select->join->select_distinct || select->with_sum_func)) {
    for (Item& item : items_of(select->item_list)) {
      auto* sum = item.type() == Item::SUM_FUNC_ITEM ? static_cast<Item_sum*>(&item) : nullptr;
      const bool is_of_distinct = sum != nullptr && sum->has_with_distinct() && sum->argument_count() == 1;
      fields.insert(binding.field_of(is_of_distinct ? sum->get_arg(0) : &item));
    }
  }
  const auto parts = static_cast<uint>(fields.size());
  const auto is_grouped = [&](const KEY_PART_INFO& part) { return fields.contains(binding.bound(*part.field)); };
  for (uint k = 0; k < form.s->keys && parts != 0; k++) {
    const KEY& key = form.key_info[k];
    if (binding.key(k).order != nullptr && parts <= key.user_defined_key_parts &&
        std::all_of(key.key_part, key.key_part + parts, is_grouped))
      return rows_per_value(summary, key, binding.key(k), parts) >= kLargeGroupRows;
  }
  return false;
}

// The ORDER BY of a SELECT from one table with no condition that an index could serve, or that of an UPDATE or DELETE
// with a LIMIT, whose sort would lock the whole table. Null: the statement is another one.
const ORDER* order_of_whole_table(const TABLE& form) {
  LEX& statement = *form.in_use->lex;
  if (statement.sql_command == SQLCOM_UPDATE || statement.sql_command == SQLCOM_DELETE) {
    const bool is_target = form.pos_in_table_list != nullptr && form.pos_in_table_list == statement.query_tables;
    if (is_target && has_limit(statement)) return statement.first_select_lex()->order_list.first;
  }
  const JOIN_TAB* tab = form.reginfo.join_tab;
  if (tab == nullptr || tab->join == nullptr) return nullptr;
  if (tab->join->table_count != 1 || tab->join->group_list != nullptr) return nullptr;
  return tab->const_keys.is_clear_all() && tab->keyuse == nullptr ? tab->join->order : nullptr;
}

bool sorts_by_primary_key(const Binding& binding) {
  const TABLE& form = binding.form();
  const ORDER* order = form.s->primary_key == MAX_KEY ? nullptr : order_of_whole_table(form);
  if (order == nullptr) return false;
  return binding.field_of(*order->item) == binding.bound(*form.key_info[form.s->primary_key].key_part[0].field);
}

// MariaDB asks for the statistics before it plans a statement.
void restrict_plans(const Binding& binding, const Estimates& summary, const TableReader* reader) {
  TABLE& form = binding.form();
  // A scan of the table locks many rows at once, and in the same order for all statements.
  if (reader != nullptr && reader->row_lock() != client::Lock::none) form.covering_keys.clear_all();
  const bool reads_ahead = reader != nullptr && reader->read_ahead() != nullptr;
  if (reads_ahead && !summary.sample.empty()) plan_for_limit(form.in_use);
  if (reads_ahead && has_large_groups(binding, summary)) form.file->stats.block_size = kBlockBytesToSkip;
  // Stored statistics of an empty table can still lead to a loose index scan, which takes the order for granted.
  for (uint k = 0; k < form.s->keys; k++) {
    if ((form.file->index_flags(k, MAX_REF_PARTS, true) & HA_READ_ORDER) == 0)
      form.keys_in_use_for_group_by.clear_bit(k);
  }
}

// The parts that both bounds share select their average of rows. Of those, a range of integers takes as many values as
// it spans, and another range a fixed share.
double rows_by_averages(const Binding& binding, const Estimates& summary, uint key, const key_range* first,
                        const key_range* last) {
  const KEY& info = binding.form().key_info[key];
  uint equal = 0, at = 0;
  const auto has = [&](const key_range* bound) { return bound != nullptr && bound->length > at; };
  for (; has(first) && has(last); at += info.key_part[equal++].store_length) {
    if (std::memcmp(first->key + at, last->key + at, info.key_part[equal].store_length) != 0) break;
  }
  double rows = rows_per_value(summary, info, binding.key(key), equal);
  if (binding.digest(key, equal) != nullptr) return rows;  // a range of digests reads them all
  if (has(first) || has(last)) {
    const KEY_PART_INFO& part = info.key_part[equal];
    const FieldCodec& codec = binding.bound(*part.field)->codec;
    const uint skip = part.null_bit != 0 ? 1 : 0;
    const bool closed = has(first) && has(last) && (skip == 0 || (first->key[at] == 0 && last->key[at] == 0));
    store::Value low, high;
    if (closed && codec.form() == Form::integer && codec.read(first->key + at + skip, &low, nullptr) &&
        codec.read(last->key + at + skip, &high, nullptr)) {
      const double span = static_cast<double>(std::min(high.u - low.u, low.u - high.u)) + 1;
      rows = std::min(rows / 2, span * rows_per_value(summary, info, binding.key(key), equal + 1));
    } else {
      rows /= closed ? 10 : 3;
    }
  }
  return rows;
}

}  // namespace

void ha_ndb::take_estimates(std::shared_ptr<const Estimates> summary, bool for_people) {
  stats.records = std::max<ha_rows>(static_cast<ha_rows>(summary->rows), for_people ? 0 : 2);
  const store::RowShape& shape = cluster_table().shape();
  stats.mean_rec_length = std::min<ulong>(table->s->reclength, (shape.image_bytes_min() + shape.image_bytes_max()) / 2);
  stats.data_file_length = stats.records * stats.mean_rec_length;
  stats.index_file_length = 0;
  stats.block_size = kBlockBytesToScan;
  for (uint k = 0; summary != summary_ && k < table->s->keys; k++) {
    const KEY& key = table->s->key_info[k];
    const uint parts = key.algorithm == HA_KEY_ALG_LONG_HASH ? 1 : key.ext_key_parts;  // the hash is its only part
    for (uint p = 0; p < parts; p++)
      key.rec_per_key[p] = static_cast<ulong>(std::max(1.0, rows_per_value(*summary, key, binding_->key(k), p + 1)));
  }
  summary_ = std::move(summary);
}

ha_rows ha_ndb::all_rows() const { return std::max(stats.records, static_cast<ha_rows>(summary_->rows)); }

// A list of tables shares one question about their sizes. It asks about a table's indexes only if it shows them, and
// the number of rows has changed.
void ha_ndb::describe_for_people(uint flags) {
  const bool shows_sizes = (flags & HA_STATUS_VARIABLE_EXTRA) != 0;
  const bool is_list = shows_sizes || ha_thd()->lex->sql_command == SQLCOM_SELECT;
  const std::optional<TableSize> size = is_list ? size_of(ha_thd(), definition()) : std::nullopt;
  Statistics& statistics = *binding_->known().statistics;
  const bool knows_enough = size && (shows_sizes || statistics.known()->rows == static_cast<double>(size->rows));
  take_estimates(knows_enough ? statistics.known() : statistics.get(cluster_table(), true), true);
  stats.create_time = creation_time(binding_->known());
  if (!size) return;
  stats.records = size->rows;
  stats.data_file_length = size->data_bytes;
  stats.index_file_length = size->index_bytes;
  stats.mean_rec_length = size->rows == 0 ? 0 : size->data_bytes / size->rows;
  stats.update_time = static_cast<time_t>(size->written_s);
}

std::uint64_t ha_ndb::next_number() {
  const NumberSource source(ha_thd(), nullptr, cluster_table());
  if (notes_of(ha_thd()).is_listing_tables && !source.has_blocks()) {
    const std::optional<TableSize> size = size_of(ha_thd(), definition());
    if (size && size->next_number != 0) return size->next_number;
  }
  const auto next = source.peek();
  return next ? *next : 0;
}

int ha_ndb::info(uint flags) {
  if ((flags & HA_STATUS_ERRKEY) != 0) errkey = writer_ ? writer_->last_refusal().duplicate_key() : MAX_KEY;
  const bool wants_figures = (flags & (HA_STATUS_VARIABLE | HA_STATUS_CONST)) != 0;
  if (wants_figures && (flags & HA_STATUS_TIME) != 0) {
    describe_for_people(flags);
  } else if (wants_figures) {
    take_estimates(binding_->known().statistics->get(cluster_table()), false);
    restrict_plans(*binding_, *summary_, reader_ ? &*reader_ : nullptr);
    if (read_ahead() != nullptr && reader_->row_lock() == client::Lock::none)
      stats.records = rows_in_join(*binding_, stats.records);
  }
  if ((flags & HA_STATUS_AUTO) != 0 && table->found_next_number_field != nullptr)
    stats.auto_increment_value = next_number();
  return 0;
}

// MariaDB asks for the partitions in their order.
void ha_ndb::get_dynamic_partition_info(PARTITION_STATS* figures, uint partition) {
  *figures = {};
  describe_for_people(HA_STATUS_VARIABLE_EXTRA);
  if (partition == 0) partition_rows_ = rows_of_partitions(*binding_, stats.records);
  figures->records = partition_rows_.at(partition);
  const double share = stats.records == 0 ? 1.0 / static_cast<double>(partition_rows_.size())
                                          : static_cast<double>(figures->records) / static_cast<double>(stats.records);
  figures->mean_rec_length = figures->records == 0 ? 0 : stats.mean_rec_length;
  figures->data_file_length = static_cast<ulonglong>(share * static_cast<double>(stats.data_file_length));
  figures->index_file_length = static_cast<ulonglong>(share * static_cast<double>(stats.index_file_length));
  figures->create_time = stats.create_time;
  figures->update_time = stats.update_time;
  figures->check_sum_null = true;
}

// The cluster has one format. Installers test for the one that they have asked for.
enum row_type ha_ndb::get_row_type() const {
  return table_share->row_type == ROW_TYPE_DEFAULT ? ROW_TYPE_DYNAMIC : table_share->row_type;
}

ha_rows ha_ndb::records_in_range(uint key, const key_range* first, const key_range* last, page_range*) {
  double rows = rows_by_averages(*binding_, *summary_, key, first, last);
  const auto bound = [](const key_range* end) { return end == nullptr ? KeyBound{} : KeyBound::of(*end); };
  if (client::RangeOptions places; !summary_->sample.empty() && binding_->key(key).order != nullptr &&
                                   set_places(*binding_, key, {bound(first), bound(last)}, &places))
    rows = std::round(summary_->rows * summary_->sample.share_of(places, rows / summary_->rows));
  if (stats.records < all_rows()) rows = std::min(rows, static_cast<double>(stats.records));  // selectivity.h
  return std::max<ha_rows>(static_cast<ha_rows>(rows), 1);  // 0 would be taken for a fact
}

// A sort sizes its buffer by this. The statistics lack the transaction's own rows, and may be some seconds old.
ha_rows ha_ndb::estimate_rows_upper_bound() {
  constexpr ha_rows kSpareRows = 1024;
  const ndb::handler::OwnRows* own = Session::of(ha_thd()).transaction().writes().changed(definition().id);
  return 2 * all_rows() + (own != nullptr ? own->all().size() : 0) + kSpareRows;
}

// MariaDB has its plan, and looks for an index that saves it a sort of the whole table. For ORDER BY, it takes only a
// clustered one. The primary key counts as that only from here on, or MariaDB would refuse to update it through two
// aliases, and would estimate its ranges in pages.
const key_map* ha_ndb::keys_to_use_for_scanning() {
  const uint key = table_share->primary_key;
  if (key != MAX_KEY && binding_->key(key).order != nullptr && !binding_->has_own_order(key)) {
    clustered_keys_.set_bit(key);
    refresh_index_flags(*table, key);
  }
  return &clustered_keys_;
}

// A scan is the last resort even for a small table: it asks every fragment, and locks more rows.
double ha_ndb::scan_cost() {
  constexpr double kSortedRowCost = 1;  // MariaDB charges nothing for a sort, and this much for a row in index order
  const bool needs_sort = read_ahead() != nullptr && sorts_by_primary_key(*binding_);
  return 4 * kRoundTripCost + static_cast<double>(all_rows()) * (needs_sort ? kSortedRowCost : kRowCost);
}

double ha_ndb::read_cost(uint key, uint ranges, ha_rows rows) {
  const bool is_unique = binding_->key(key).primary || binding_->key(key).unique >= 0;
  const uint trips_of_batch = binding_->key(key).primary ? 1 : std::min(ranges, 2U);
  const double trips = read_ahead() != nullptr && is_unique && ranges >= rows ? trips_of_batch : ranges;
  return trips * kRoundTripCost + static_cast<double>(rows) * kRowCost;
}

double ha_ndb::index_cost(uint key, uint ranges, ha_rows rows) {
  const store::SortOrder* order = binding_->key(key).order;
  const bool is_global = order != nullptr && definition().ordered_index(order->id())->global;
  const double bytes = is_global ? 0 : static_cast<double>(rows) * table->key_info[key].key_length;
  return bytes * kKeyByteCost + (ranges == 0 ? 0 : ranges * kRoundTripCost + static_cast<double>(rows) * kRowCost);
}

int ha_ndb::analyze(THD*, HA_CHECK_OPT*) {
  persistent_statistics().note_owner(definition());
  return info(HA_STATUS_VARIABLE | HA_STATUS_TIME);
}

void ha_ndb::update_create_info(HA_CREATE_INFO* create) {
  if (show_partitions()) ha_thd()->work_part_info = table->part_info->get_clone(ha_thd());
  steer_alteration(*create);
  if ((create->used_fields & HA_CREATE_USED_AUTO) != 0) return;
  info(HA_STATUS_AUTO);
  create->auto_increment_value = stats.auto_increment_value;
}

}  // namespace ndb::mariadb
