#include "tested_bounds.h"

#include "server_image.h"

namespace ndb::mariadb {

void TestedBounds::note_insert(const TABLE& table, const meta::Table& t) {
  if (table.part_info == nullptr || table.part_info->part_type == HASH_PARTITION) return;
  if (table.s->tmp_table != NO_TMP_TABLE || tables_.contains(t.id)) return;
  const std::string_view clause(table.s->partition_info_str, table.s->partition_info_str_len);
  tables_[t.id] = {t.rules_view, std::string(clause.substr(0, clause.rfind(')')))};  // ADD PARTITION appends to that
}

void TestedBounds::note_update(const TABLE& table, const meta::Table& t) {
  if (table.part_info == nullptr) return;
  if (bitmap_is_overlapping(&table.part_info->full_part_field_set, table.write_set)) note_insert(table, t);
}

Failure TestedBounds::check(const meta::Catalog& now) const {
  for (const auto& [id, tested] : tables_) {
    const meta::Table* t = now.table(id);
    if (t == nullptr || t->rules_view <= tested.rules_view) continue;
    if (t->server_rule.empty()) continue;  // its partitions take any row
    if (current_image(*t).frm.find(tested.partitions) == std::string::npos) return {Error::no_such_table, {}};
  }
  return {};
}

}  // namespace ndb::mariadb
