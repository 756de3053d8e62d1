#include "handler/conflict_probe.h"

#include "client/constraints/index_order.h"
#include "handler/row_source.h"
#include "meta/joined_columns.h"

namespace ndb::handler {

using client::Lock;

namespace {

// The foreign keys that a new row passes before it can be a duplicate in the table `keyed`.
std::vector<const client::Reference*> references_before(Transaction& x, const client::Table& table, TableId keyed) {
  if (table.definition().foreign.empty() || !x.checks_foreign_keys()) return {};
  const client::TableRules* rules = x.writes().rules_of(table);
  if (rules == nullptr || rules->index_order == nullptr) return {};
  return rules->index_order->parents_before(keyed);
}

}  // namespace

ConflictProbe::ConflictProbe(Transaction& x, const client::Table& table)
    : x_(x), table_(table), keys_(all_keys_of(table)) {}

void ConflictProbe::set_keys(std::vector<KeyId> keys) {
  for (const KeyId key : keys) NDB_CHECK(key < own_keys());
  keys_ = std::move(keys);
}

void ConflictProbe::expect_ignore() {
  ignores_ = true;
  include_parents();
}

void ConflictProbe::include_parents() {
  if (std::exchange(includes_parents_, true)) return;
  for (const meta::ForeignKey& key : table_.definition().foreign) {
    Result<client::Table> parent = key.unchecked ? Error::no_such_table : x_.cluster().known_table(key.parent);
    std::optional<TableId> keyed;
    if (parent && !is_numbered(table_.definition(), key)) keyed = referenced_key(parent->definition(), key);
    if (keyed && keyed == parent->id()) {
      parents_.push_back({std::move(*parent), key.columns});
      continue;
    }
    knows_all_parents_ = false;  // the transaction's own writes do not show in the rows of a unique index
    for (std::size_t i = 0; keyed && i < parent->unique().size(); i++) {
      if (parent->unique()[i].id() == keyed) parents_.push_back({parent->unique()[i], key.columns});
    }
  }
}

const client::Table& ConflictProbe::table_of(KeyId key) const {
  if (key == kPrimaryKeyId) return table_;
  return key < own_keys() ? table_.unique()[key - 1] : parents_[key - own_keys()].table;
}

std::optional<std::string> ConflictProbe::encode(KeyId key, const ValueOf& row) const {
  const meta::Table& t = table_.definition();
  const bool is_unique = key != 0 && key < own_keys();
  std::vector<store::Value> values;
  for (const std::uint16_t c : key < own_keys() ? columns_of_key(t, key) : parents_[key - own_keys()].columns) {
    if (values.emplace_back(row(c)).is_null()) return "";
    if (values.back().reference) return std::nullopt;
  }
  Writer encoded;
  const Error e = is_unique ? encode_unique_key(table_, key - 1, values, encoded)
                            : table_of(key).shape().encode_key(values, encoded);
  if (e != Error::ok || !table_of(key).shape().valid_key(encoded.view())) return std::nullopt;
  return std::string(encoded.view());
}

ConflictProbe::Holders ConflictProbe::own_holders(KeyId key, Bytes encoded) const {
  OwnRows* own = x_.writes().changed(table_.id());
  if (own == nullptr) return {};
  if (key != kPrimaryKeyId) return own->with(table_, key - 1, encoded);
  const OwnRows::Row* row = own->find(encoded);
  if (row == nullptr || !*row) return {};
  return {std::string(encoded)};
}

// ---- one row

Result<ConflictProbe::Holders> ConflictProbe::read_holders(KeyId key, const Search& search) const {
  const store::RowShape& shape = table_.shape();
  RowSource row(x_, table_, {.lock = search.lock, .newest = true, .recalls = !rows_.empty()});
  store::KeyBuffer buffer;
  Holders holders;
  if (key == kPrimaryKeyId) {
    if (Failure failure = row.by_key(shape.key_of(search.image, buffer))) return failure;
  } else if (const auto values = unique_values(table_, key - 1, search.image)) {
    if (Failure failure = row.by_unique_unchanged(key - 1, *values)) return failure;
    if (const auto encoded = unique_key(table_, key - 1, search.image)) holders = own_holders(key, *encoded);
  }
  if (!row.at_end()) holders.emplace(shape.key_of(row.image(), buffer));
  return holders;
}

Result<std::optional<Conflict>> ConflictProbe::find(const Search& search) {
  return find_conflict(table_, keys_, search, [&](KeyId key) { return read_holders(key, search); });
}

Result<bool> ConflictProbe::share_key(KeyId key, Bytes image) {
  NDB_CHECK(key < own_keys());
  store::KeyBuffer buffer;
  const std::optional<std::string> encoded =
      key == kPrimaryKeyId ? std::string(table_.shape().key_of(image, buffer)) : unique_key(table_, key - 1, image);
  if (!encoded) return false;
  if (!own_holders(key, *encoded).empty()) return true;
  bool exists = false;
  const LockSet::Key wanted{&table_of(key), *encoded, Lock::shared};
  if (Failure f = x_.locks().lock({&wanted, 1}, {}, [&](std::size_t, Bytes row) { exists = !row.empty(); })) return f;
  return exists;
}

Failure ConflictProbe::name_index(Failure failure, Bytes image) {
  constexpr std::size_t kRowsTried = 100;
  if (failure.error != Error::unique_violation) return failure;
  std::vector<Bytes> suspects;
  if (!image.empty()) suspects.push_back(image);
  if (const OwnRows* own = x_.writes().changed(table_.id())) {
    for (std::size_t i = 0; i < std::min(own->all().size(), kRowsTried); i++) {
      if (const OwnRows::Row& row = own->all()[i]) suspects.emplace_back(*row);
    }
  }
  for (const Bytes suspect : suspects) {
    const auto found = find({.image = suspect, .unique_only = true});
    if (!found) continue;
    const std::optional<Conflict>& conflict = *found;
    if (!conflict) continue;
    const std::string& index = table_.definition().unique[conflict->key - 1].name;
    failure.text = failure.sentence() + ": '" + index + "' of table '" + table_.name() + "'";
    break;
  }
  return failure;
}

// ---- many rows

void ConflictProbe::add(const ValueOf& row) {
  std::vector<std::string>& keys = rows_.emplace_back();
  for (KeyId key = 0; key < own_keys() + parents_.size(); key++) keys.push_back(encode(key, row).value_or(""));
}

// Two statements that leave out the same row must not wait for each other, so it looks before it locks.
Failure ConflictProbe::plan_for_ignore(std::vector<LockSet::Key>* locks) {
  std::vector<bool> has_duplicate(rows_.size());
  seen_free_.clear();
  for (KeyId key = 0; key < own_keys(); key++) {
    std::vector<std::string> asked;
    std::vector<std::size_t> rows;
    for (std::size_t row = 0; row < rows_.size(); row++) {
      if (!rows_[row][key].empty()) asked.push_back(rows_[row][key]), rows.push_back(row);
    }
    const auto found = client::Lookups(x_.cluster(), table_of(key), {}).find(asked);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < rows.size(); i++) {
      const bool is_absent = (*found)[i] == "" || x_.writes().own(table_of(key).id(), asked[i]) != nullptr;
      has_duplicate[rows[i]] = has_duplicate[rows[i]] || !is_absent;
      if (is_absent) seen_free_.emplace(key, std::move(asked[i]));
    }
  }
  for (std::size_t row = 0; row < rows_.size(); row++) {  // in the order of the statement
    for (KeyId key = 0; key < rows_[row].size(); key++) {
      const std::string& bytes = rows_[row][key];
      if (!has_duplicate[row]) {
        locks->push_back(lock_for_insert(key, bytes));
      } else if (key < own_keys() && !seen_free_.contains({key, bytes})) {
        locks->push_back({&table_of(key), bytes, Lock::shared});
      }
    }
  }
  return {};
}

bool ConflictProbe::is_at_hand(const LockSet::Key& key) const {
  if (key.bytes.empty() || x_.writes().own(key.table->id(), key.bytes) != nullptr) return true;
  return x_.locks().held(*key.table, key.bytes, key.lock) != nullptr;
}

LockSet::Key ConflictProbe::lock_for_insert(KeyId key, Bytes encoded) const {
  return {&table_of(key), encoded, key < own_keys() ? Lock::exclusive : Lock::shared};
}

Failure ConflictProbe::reserve_added() {
  std::vector<LockSet::Key> locks, useless;
  std::vector<KeyId> ids;
  std::set<std::pair<TableId, Bytes>> asked;
  for (const std::vector<std::string>& keys : rows_) {
    for (KeyId id = 0; id < keys.size(); id++) {
      const LockSet::Key key = lock_for_insert(id, keys[id]);
      if (is_at_hand(key) || !asked.emplace(key.table->id(), key.bytes).second) continue;
      locks.push_back(key);
      ids.push_back(id);
    }
  }
  const Locking locking{.wait = client::Wait::refuse, .recalls = true, .absent_keys = true};
  Failure failure = x_.locks().lock(locks, locking, [&](std::size_t i, Bytes image) {
    const bool is_parent = locks[i].lock == Lock::shared;
    if (image.empty() == is_parent) return useless.push_back(locks[i]);
    reserved_.emplace(ids[i], locks[i].bytes);
  });
  if (failure && failure.error != Error::row_locked) return failure;
  return x_.locks().unlock(useless);
}

void ConflictProbe::use_reserved(Bytes image) {
  const auto row = [&](std::uint16_t column) { return table_.shape().get(image, column); };
  for (KeyId id = 0; !reserved_.empty() && id < own_keys() + parents_.size(); id++)
    reserved_.erase({id, encode(id, row).value_or("")});
}

// A write that has needed one of them under another spelling has its own grant.
Failure ConflictProbe::release_reserved() {
  const auto unused = std::exchange(reserved_, {});
  if (unused.empty() || !x_.open()) return {};
  std::vector<LockSet::Key> keys;
  for (const auto& [id, bytes] : unused) {
    if (x_.writes().own(table_of(id).id(), bytes) == nullptr) keys.push_back(lock_for_insert(id, bytes));
  }
  return x_.locks().unlock(keys);
}

Failure ConflictProbe::lock_added() {
  std::vector<LockSet::Key> locks;
  if (Failure f = ignores_ ? plan_for_ignore(&locks) : Failure{}) return f;
  // Adds the parents that the row needs before the first of its keys that satisfies `is_met`.
  const auto add_parents = [&](const std::vector<std::string>& keys, const auto& is_met) {
    if (ignores_ || keys.size() == own_keys()) return;
    const auto met = std::ranges::find_if(keys_, [&](KeyId key) { return !keys[key].empty() && is_met(key); });
    if (met == keys_.end()) return;
    for (const client::Reference* ref : references_before(x_, table_, table_of(*met).id())) {
      for (KeyId key = own_keys(); key < keys.size(); key++) {
        if (table_of(key).id() == ref->keyed && parents_[key - own_keys()].columns == ref->key->columns)
          locks.push_back(lock_for_insert(key, keys[key]));
      }
    }
  };
  for (const std::vector<std::string>& keys : rows_) {
    add_parents(keys, [](KeyId) { return true; });
    for (KeyId key = 0; key < own_keys() && !ignores_; key++) locks.push_back(lock_for_insert(key, keys[key]));
  }
  const auto is_needless = std::bind_front(&ConflictProbe::is_at_hand, this);
  const Locking locking{.recalls = true, .absent_keys = true};
  std::erase_if(locks, is_needless);
  std::vector<std::string> in_the_way;
  Failure f = x_.locks().lock(locks, locking, [&](std::size_t i, Bytes image) {
    if (ignores_ || image.empty() || locks[i].table == &table_) return;
    if (locks[i].lock == Lock::shared) return;  // a parent
    Writer key;
    key_in(table_, static_cast<std::size_t>(locks[i].table - table_.unique().data()), image, &key);
    in_the_way.emplace_back(key.view());
  });
  if (f) return f;
  locks.clear();
  for (const std::vector<std::string>& keys : rows_)
    add_parents(keys, [&](KeyId key) { return !known_holders(key, keys[key]).value_or(Holders()).empty(); });
  for (const std::string& key : in_the_way) locks.push_back({&table_, key, Lock::exclusive});
  std::erase_if(locks, is_needless);
  return x_.locks().lock(locks, locking, [](std::size_t, Bytes) {});
}

// Nothing: the transaction has neither written nor locked the key.
std::optional<ConflictProbe::Holders> ConflictProbe::known_holders(KeyId key, Bytes encoded) const {
  if (Holders own = own_holders(key, encoded); !own.empty()) return own;
  if (key == kPrimaryKeyId && x_.writes().own(table_.id(), encoded) != nullptr) return Holders();
  const std::string* held = x_.locks().held(table_of(key), encoded, ignores_ ? Lock::shared : Lock::exclusive);
  if (held == nullptr) return std::nullopt;
  if (held->empty()) return Holders();
  if (key == kPrimaryKeyId) return Holders{std::string(encoded)};
  Writer holder;
  if (key_in(table_, key - 1, *held, &holder) != Error::ok) return std::nullopt;
  if (x_.writes().own(table_.id(), holder.view()) != nullptr) return Holders();  // it has given the value up since
  return Holders{std::string(holder.view())};
}

ConflictProbe::Forecast ConflictProbe::forecast(const ValueOf& row) {
  bool all_are_locked = true;
  for (const KeyId key : keys_) {
    const std::optional<std::string> encoded = encode(key, row);
    if (!encoded) return {};
    if (encoded->empty()) continue;
    const std::optional<Holders> holders = known_holders(key, *encoded);
    if (holders && !holders->empty()) return {true, key};
    if (holders) continue;
    if (!seen_free_.contains({key, *encoded})) return {};
    all_are_locked = false;
  }
  return {all_are_locked};
}

bool ConflictProbe::may_lack_parent_before(KeyId key, Bytes image) const {
  return std::ranges::any_of(references_before(x_, table_, table_of(key).id()), [&](const client::Reference* ref) {
    if (ref->pending) return true;
    const auto name = ref->parent_of(table_.shape(), image);
    if (!name) return false;
    const auto parent = std::ranges::find(parents_, ref->keyed, [](const Parent& p) { return p.table.id(); });
    if (parent == parents_.end() || name->key.empty()) return true;
    if (ref->keyed != ref->parent && x_.writes().changed(ref->parent) != nullptr) return true;
    if (const OwnRows::Row* own = x_.writes().own(ref->keyed, name->key)) return !own->has_value();
    const std::string* held = x_.locks().held(parent->table, name->key, Lock::shared);
    return held == nullptr || held->empty();
  });
}

bool ConflictProbe::has_parents(const ValueOf& row) const {
  NDB_CHECK(includes_parents_);
  for (KeyId key = own_keys(); key < own_keys() + parents_.size(); key++) {
    const std::optional<std::string> bytes = encode(key, row);
    if (!bytes) return false;
    if (bytes->empty()) continue;
    const OwnRows::Row* mine = x_.writes().own(table_of(key).id(), *bytes);
    const std::string* held = x_.locks().held(table_of(key), *bytes, Lock::shared);
    if (mine != nullptr ? !mine->has_value() : held == nullptr || held->empty()) return false;
  }
  return knows_all_parents_;
}

}  // namespace ndb::handler
