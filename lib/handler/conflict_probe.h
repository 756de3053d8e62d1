// Locks the primary and unique keys of rows that are about to be inserted, many rows at once. An engine then knows
// without a round trip whether each row is a duplicate, as IGNORE, REPLACE and upserts have to.
//
// It REQUIRES feature level 10, because it locks absent keys at every isolation level.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

class ConflictProbe {
 public:
  using ValueOf = std::function<store::Value(std::uint16_t column)>;  // null if it is not known yet

  // `ignores`: a duplicate or an orphan is left out. The rows in its way then get only shared locks, and so do parents.
  // Both have to outlive it.
  ConflictProbe(Transaction& x, const client::Table& table, bool ignores);

  void add(const ValueOf& row);
  std::size_t added() const { return rows_.size(); }
  void drop_added() { rows_.clear(); }
  Failure lock_added();

  enum class State : std::uint8_t {
    free,
    seen_free,  // without a lock, because its row had another duplicate
    taken,
    unknown,
  };
  static constexpr int kPrimary = -1;
  State state_of(int unique_index, const ValueOf& row);
  bool knows_all_parents() const { return knows_all_parents_; }
  bool has_parents(const ValueOf& row) const;  // false: one is missing, or not known. REQUIRES: it ignores

 private:
  struct Parent {
    client::Table table;
    std::vector<std::uint16_t> columns;  // of the child
  };
  // Keys are numbered: the primary one, the unique ones, and then those of the parents.
  std::size_t own_keys() const { return 1 + table_.unique().size(); }
  const client::Table& table_of(std::size_t key) const;
  std::optional<std::string> encode(std::size_t key, const ValueOf& row) const;  // empty: it has a null
  Failure plan_for_ignore(std::vector<Transaction::Key>* locks);

  Transaction& x_;
  const client::Table& table_;
  const bool ignores_;
  std::vector<Parent> parents_;
  bool knows_all_parents_ = true;
  std::vector<std::vector<std::string>> rows_;  // the keys of each
  std::set<std::pair<std::size_t, std::string>> seen_free_;
};

}  // namespace ndb::handler
