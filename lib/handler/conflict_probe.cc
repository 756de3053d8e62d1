#include "handler/conflict_probe.h"

#include "client/unique_key.h"

namespace ndb::handler {

using client::Lock;

ConflictProbe::ConflictProbe(Transaction& x, const client::Table& table, bool ignores)
    : x_(x), table_(table), ignores_(ignores) {
  if (!ignores) return;
  for (const meta::ForeignKey& key : table.definition().foreign) {
    Result<client::Table> parent = key.unchecked ? Error::no_such_table : x.cluster().known_table(key.parent);
    const bool is_keyed = parent && parent->definition().names(parent->definition().primary_key) == key.parent_columns;
    if (is_keyed) parents_.push_back({std::move(*parent), key.columns});
    knows_all_parents_ = knows_all_parents_ && is_keyed;
  }
}

const client::Table& ConflictProbe::table_of(std::size_t key) const {
  return key == 0 ? table_ : key < own_keys() ? table_.unique()[key - 1] : parents_[key - own_keys()].table;
}

std::optional<std::string> ConflictProbe::encode(std::size_t key, const ValueOf& row) const {
  const meta::Table& t = table_.definition();
  const bool is_unique = key != 0 && key < own_keys();
  std::vector<store::Value> values;
  for (const std::uint16_t c : key == 0    ? t.primary_key
                               : is_unique ? t.unique[key - 1].columns
                                           : parents_[key - own_keys()].columns) {
    if (values.emplace_back(row(c)).is_null()) return "";
    if (values.back().reference) return std::nullopt;
  }
  Writer encoded;
  const Error e = is_unique ? encode_unique_key(table_, key - 1, values, encoded)
                            : table_of(key).shape().encode_key(values, encoded);
  if (e != Error::ok || !table_of(key).shape().valid_key(encoded.view())) return std::nullopt;
  return std::string(encoded.view());
}

void ConflictProbe::add(const ValueOf& row) {
  std::vector<std::string>& keys = rows_.emplace_back();
  for (std::size_t key = 0; key < own_keys() + parents_.size(); key++) keys.push_back(encode(key, row).value_or(""));
}

// Two statements that leave out the same row must not wait for each other, so it looks before it locks.
Failure ConflictProbe::plan_for_ignore(std::vector<Transaction::Key>* locks) {
  std::vector<bool> is_duplicate(rows_.size());
  seen_free_.clear();
  for (std::size_t key = 0; key < own_keys(); key++) {
    std::vector<std::string> asked;
    std::vector<std::size_t> rows;
    for (std::size_t row = 0; row < rows_.size(); row++) {
      if (!rows_[row][key].empty()) asked.push_back(rows_[row][key]), rows.push_back(row);
    }
    const auto found = client::Lookups(x_.cluster(), table_of(key), {}).find(asked);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < rows.size(); i++) {
      const bool is_absent = (*found)[i] == "" || x_.own(table_of(key).id(), asked[i]) != nullptr;
      is_duplicate[rows[i]] = is_duplicate[rows[i]] || !is_absent;
      is_absent ? void(seen_free_.emplace(key, std::move(asked[i])))
                : locks->push_back({&table_of(key), rows_[rows[i]][key], Lock::shared});
    }
  }
  for (std::size_t row = 0; row < rows_.size(); row++) {
    for (std::size_t key = 0; key < rows_[row].size() && !is_duplicate[row]; key++)
      locks->push_back({&table_of(key), rows_[row][key], key < own_keys() ? Lock::exclusive : Lock::shared});
  }
  return {};
}

Failure ConflictProbe::lock_added() {
  std::vector<Transaction::Key> locks;
  if (Failure f = ignores_ ? plan_for_ignore(&locks) : Failure{}) return f;
  for (const std::vector<std::string>& keys : rows_) {
    for (std::size_t key = 0; key < keys.size() && !ignores_; key++)
      locks.push_back({&table_of(key), keys[key], Lock::exclusive});
  }
  const auto is_needless = [&](const Transaction::Key& k) {
    return k.bytes.empty() || x_.own(k.table->id(), k.bytes) != nullptr ||
           x_.held(*k.table, k.bytes, k.lock) != nullptr;
  };
  const Locking locking{.recalls = true, .absent_keys = true};
  std::erase_if(locks, is_needless);
  std::vector<std::string> in_the_way;
  Failure f = x_.lock(locks, locking, [&](std::size_t i, Bytes image) {
    if (ignores_ || image.empty() || locks[i].table == &table_) return;
    Writer key;
    key_in(table_, static_cast<std::size_t>(locks[i].table - table_.unique().data()), image, &key);
    in_the_way.emplace_back(key.view());
  });
  locks.clear();
  for (const std::string& key : in_the_way) locks.push_back({&table_, key, Lock::exclusive});
  std::erase_if(locks, is_needless);
  return f ? f : x_.lock(locks, locking, [](std::size_t, Bytes) {});
}

ConflictProbe::State ConflictProbe::state_of(int unique_index, const ValueOf& row) {
  const std::size_t key = unique_index == kPrimary ? 0 : static_cast<std::size_t>(unique_index) + 1;
  const std::optional<std::string> bytes = encode(key, row);
  if (!bytes || bytes->empty()) return bytes ? State::free : State::unknown;
  if (OwnRows* own = x_.changed(table_.id())) {
    if (const OwnRows::Row* mine = key == 0 ? own->find(*bytes) : nullptr) return *mine ? State::taken : State::free;
    if (key != 0 && !own->with(table_, key - 1, *bytes).empty()) return State::taken;
  }
  const std::string* held = x_.held(table_of(key), *bytes, ignores_ ? Lock::shared : Lock::exclusive);
  if (held == nullptr) return seen_free_.contains({key, *bytes}) ? State::seen_free : State::unknown;
  if (held->empty() || key == 0) return held->empty() ? State::free : State::taken;
  Writer holder;
  if (key_in(table_, key - 1, *held, &holder) != Error::ok) return State::unknown;
  return x_.own(table_.id(), holder.view()) != nullptr ? State::free : State::taken;
}

bool ConflictProbe::has_parents(const ValueOf& row) const {
  NDB_CHECK(ignores_);
  for (std::size_t key = own_keys(); key < own_keys() + parents_.size(); key++) {
    const std::optional<std::string> bytes = encode(key, row);
    if (!bytes) return false;
    if (bytes->empty()) continue;
    const OwnRows::Row* mine = x_.own(table_of(key).id(), *bytes);
    const std::string* held = x_.held(table_of(key), *bytes, Lock::shared);
    if (mine != nullptr ? !mine->has_value() : held == nullptr || held->empty()) return false;
  }
  return knows_all_parents_;
}

}  // namespace ndb::handler
