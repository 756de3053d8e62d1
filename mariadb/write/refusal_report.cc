#include "refusal_report.h"

#include <numeric>

#include "client/constraints/constraint_walk.h"
#include "errors.h"

namespace ndb::mariadb {

namespace {

// MariaDB would test long unique keys before it asks the engine, and REPLACE relies on that order. For InnoDB, every
// unique key USING HASH is a long one, and they come last below REPEATABLE READ. That decides an upsert's row.
bool is_tested_early(const TABLE& form, uint number) {
  const KEY& key = form.key_info[number];
  const THD& thd = *form.in_use;
  if (thd.lex->duplicates != DUP_UPDATE) return is_long_unique(key);
  const bool is_hashed = is_long_unique(key) || (key.algorithm == HA_KEY_ALG_HASH && number != form.s->primary_key);
  return is_hashed == (thd.tx_isolation > ISO_READ_COMMITTED);
}

}  // namespace

std::vector<handler::KeyId> keys_in_blame_order(const Binding& binding) {
  std::vector<handler::KeyId> keys;
  std::vector<uint> numbers(binding.form().s->keys);
  std::iota(numbers.begin(), numbers.end(), 0);
  std::stable_partition(numbers.begin(), numbers.end(), [&](uint k) { return is_tested_early(binding.form(), k); });
  for (const uint k : numbers) {
    const Binding::BoundKey& key = binding.key(k);
    if (key.primary) keys.push_back(handler::kPrimaryKeyId);
    if (key.unique >= 0) keys.push_back(handler::unique_key_id(static_cast<std::size_t>(key.unique)));
  }
  return keys;
}

int RefusalReport::describe(const handler::Refusal& refusal, const Binding& binding) {
  const meta::Table& table = binding.table().definition();
  const Error error = refusal.failure.error;
  duplicate_key_ = MAX_KEY;
  child_key_.clear();
  if (const std::optional<client::ChildKey> child = client::duplicate_in_child(refusal.failure)) {
    child_table_ = child->table;
    child_key_ = child->key;
    return HA_ERR_FOREIGN_DUPLICATE_KEY;
  }
  if (const std::optional<handler::KeyId> key = refusal.duplicate_key) {
    duplicate_key_ = *key == handler::kPrimaryKeyId ? binding.form().s->primary_key : binding.key_of_unique(*key - 1);
    return duplicate_key_ == MAX_KEY ? 0 : HA_ERR_FOUND_DUPP_KEY;
  }
  if (handler::is_duplicate(error)) {
    const bool may_cascade = !refusal.write.is_insert() && !table.children.empty();
    return may_cascade ? HA_ERR_FOREIGN_DUPLICATE_KEY : 0;  // or it is in a key that another server is adding
  }
  if (error == Error::check_violation) return 0;
  constraint_ = violated_constraint(table, refusal.failure);
  return error == Error::no_parent_row ? HA_ERR_NO_REFERENCED_ROW : HA_ERR_ROW_IS_REFERENCED;
}

void RefusalReport::print(const handler::Refusal& refusal, Binding& binding, handler::Transaction& x, myf flags) {
  TABLE& form = binding.form();
  const int status = describe(refusal, binding);
  if (status == 0) {
    const uint number = handler::is_duplicate(refusal.failure.error) ? ER_DUP_ENTRY : ER_CONSTRAINT_FAILED;
    return my_message(number, refusal.failure.sentence().c_str(), flags);
  }
  const std::string present(view_of(form.record[0], form.s->reclength));
  const bool shows_values = status == HA_ERR_FOUND_DUPP_KEY || status == HA_ERR_FOREIGN_DUPLICATE_KEY;
  if (shows_values && !refusal.write.image.empty())
    (void)binding.decode(refusal.write.image, {form.record[0], true}, x);
  if (status == HA_ERR_FOUND_DUPP_KEY) {
    print_keydup_error(&form, &form.key_info[duplicate_key_], flags);
  } else {
    form.file->print_error(status, flags);
  }
  std::ranges::copy(present, form.record[0]);
}

}  // namespace ndb::mariadb
