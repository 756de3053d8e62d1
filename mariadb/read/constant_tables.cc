#include "constant_tables.h"

#include "expressions.h"
#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

// Null: no such value, or computing it might have effects.
store::Value spelled_out(Item* item, const Binding::BoundField& column, std::string* scratch) {
  if (!item->basic_const_item()) return {};
  if (const auto text = text_constant(item, column, column.field->charset()))
    return store::Value::of_bytes(*scratch = *text);
  if (column.codec.form() != Form::integer || item->cmp_type() != INT_RESULT || item->is_null()) return {};
  const longlong number = item->val_int();
  return item->unsigned_flag ? store::Value::of_uint(static_cast<ulonglong>(number)) : store::Value::of_int(number);
}

// `uses`: the equalities that concern the primary key of this table. False: they do not make a whole key.
bool encode_constant_key(std::span<const KEYUSE> uses, const Binding& binding, Writer& key) {
  const KEY& primary = binding.form().key_info[uses.front().key];
  std::vector<store::Value> values(primary.user_defined_key_parts);
  std::vector<std::string> scratch(values.size());
  for (const KEYUSE& use : uses) {
    if (use.keypart >= values.size() || !values[use.keypart].is_null()) continue;
    const Binding::BoundField* column = binding.bound(*primary.key_part[use.keypart].field);
    if (column != nullptr) values[use.keypart] = spelled_out(use.val, *column, &scratch[use.keypart]);
  }
  if (std::ranges::any_of(values, &store::Value::is_null)) return false;
  return binding.table().shape().encode_key(values, key) == Error::ok;
}

// Null unless the statement has yet to read that table, without locks.
const Binding* unread_table(const KEYUSE& use) {
  if (use.table->const_table || use.key != use.table->s->primary_key || use.key == MAX_KEY) return nullptr;
  if (use.table->reginfo.lock_type != TL_READ) return nullptr;
  const auto* owner = dynamic_cast<const ha_ndb*>(use.table->file);
  const ReadAhead* ahead = owner != nullptr ? owner->read_ahead() : nullptr;
  if (ahead == nullptr) return nullptr;
  const Binding::BoundKey& key = ahead->binding().key(use.key);
  return key.primary && key.digests.empty() ? &ahead->binding() : nullptr;
}

}  // namespace

void expect_other_constant_tables(const TABLE& table, handler::Transaction& x) {
  const JOIN_TAB* tab = table.reginfo.join_tab;
  if (tab == nullptr || tab->join == nullptr || tab->join->table_count < 2) return;
  const DYNAMIC_ARRAY& all = tab->join->keyuse;  // sorted by table and key
  std::span<const KEYUSE> rest(reinterpret_cast<const KEYUSE*>(all.buffer), all.elements);
  while (!rest.empty() && rest.front().table != nullptr) {
    const KEYUSE& first = rest.front();
    const auto is_other = [&](const KEYUSE& use) { return use.table != first.table || use.key != first.key; };
    const std::span<const KEYUSE> uses(rest.begin(), std::ranges::find_if(rest, is_other));
    rest = rest.subspan(uses.size());
    const Binding* binding = first.table != &table ? unread_table(first) : nullptr;
    Writer key;
    if (binding != nullptr && encode_constant_key(uses, *binding, key))
      x.read_view().committed().expect(binding->table(), key.view());
  }
}

}  // namespace ndb::mariadb
