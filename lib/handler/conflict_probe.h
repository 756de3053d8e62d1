// Finds the row that conflicts with a new image: the one that has its primary key or one of its unique values.
//
// The probe answers from the transaction's own writes and from the keys that it has locked, and asks the cluster about
// the rest. IGNORE, REPLACE and upserts therefore lock the keys of many rows in one round trip first:
//
//   add(row) .. add(row)  ──▶  lock_added()  ──▶  forecast(row) or find(row) for each, without a round trip
#pragma once
#include "client/constraints/conflict_search.h"
#include "handler/transaction.h"

namespace ndb::handler {

using client::columns_of_key;
using client::Conflict;
using client::is_duplicate;
using client::KeyId;
using client::kPrimaryKeyId;
using client::unique_key_id;

class ConflictProbe {
 public:
  using ValueOf = std::function<store::Value(std::uint16_t column)>;  // null if the value is not known yet

  ConflictProbe(Transaction& x, const client::Table& table);  // both must outlive it

  // The keys that it tests, in the order in which the front end blames them. By default, these are all keys.
  void set_keys(std::vector<KeyId> keys);
  const std::vector<KeyId>& keys() const { return keys_; }

  // ---- one row
  using Search = client::ConflictSearch;
  Result<std::optional<Conflict>> find(const Search& search);  // the first one
  // Takes a shared lock on one key of the image; for a unique value, not on its row. False: no row has that key.
  Result<bool> share_key(KeyId key, Bytes image);
  // Adds the index's name to a unique_violation, if this image or one of the transaction's first rows still shows it.
  Failure name_index(Failure failure, Bytes image = {});

  // ---- many rows
  // The statement leaves duplicates and orphans out. Conflicting rows then get only shared locks, and so do parents.
  void expect_ignore();
  void include_parents();  // expect_ignore() does that, too
  void add(const ValueOf& row);
  std::size_t added() const { return rows_.size(); }
  void drop_added() { rows_.clear(); }
  Failure lock_added();
  // For plain inserts, whose keys may be wrong guesses: it locks the free keys and the existing parents, and stops at
  // the first that another transaction has locked.
  Failure reserve_added();
  void use_reserved(Bytes image);
  Failure release_reserved();  // those that no row has used. REQUIRES: no write is buffered

  struct Forecast {
    bool is_known = false;
    std::optional<KeyId> duplicate_key{};
  };
  Forecast forecast(const ValueOf& row);
  // Whether a foreign key may refuse the image before it meets its forecast duplicate in this key.
  bool may_lack_parent_before(KeyId key, Bytes image) const;
  // REQUIRES for both: include_parents().
  bool knows_all_parents() const { return knows_all_parents_; }
  bool has_parents(const ValueOf& row) const;  // false: one is missing, or not known

 private:
  struct Parent {
    client::Table table;
    std::vector<std::uint16_t> columns;  // of the child
  };
  using Holders = client::KeyHolders;

  // The parents' keys are numbered behind the table's own.
  std::size_t own_keys() const { return 1 + table_.unique().size(); }
  const client::Table& table_of(KeyId key) const;
  std::optional<std::string> encode(KeyId key, const ValueOf& row) const;  // empty: it has a null
  Holders own_holders(KeyId key, Bytes encoded) const;
  std::optional<Holders> known_holders(KeyId key, Bytes encoded) const;
  Result<Holders> read_holders(KeyId key, const Search& search) const;
  LockSet::Key lock_for_insert(KeyId key, Bytes encoded) const;
  bool is_at_hand(const LockSet::Key& key) const;
  Failure plan_for_ignore(std::vector<LockSet::Key>* locks);

  Transaction& x_;
  const client::Table& table_;
  std::vector<KeyId> keys_;
  bool ignores_ = false, includes_parents_ = false;
  std::vector<Parent> parents_;
  bool knows_all_parents_ = true;
  std::vector<std::vector<std::string>> rows_;  // the keys of each added row
  std::set<std::pair<KeyId, std::string>> reserved_;
  std::set<std::pair<KeyId, std::string>> seen_free_;  // not locked, because their rows had another duplicate
};

}  // namespace ndb::handler
