// Tables that the programs of earlier releases cannot read. Their clients get a catalog without them, and keep working
// with the others. Release 1.0.1 reads only tier 0, and each later release one tier more. The tables from tier 1 on are
// called *recent*, those from 2 on the *newest*, and those from 3 on the *latest*.
#pragma once
#include <set>

#include "meta/tables.h"

namespace ndb::meta {

// The highest feature level whose formats or rules the definition uses, or one within it. 0: none from level 9 on.
std::uint8_t level_needed_by(const Table& t);
bool is_recent(const Table& t);  // that is at least 9
bool is_newest(const Table& t);  // ... 10
bool is_latest(const Table& t);  // ... 11
bool uses_unicode_14(const Table& t);
bool has_newest_format(const Table& t);
bool has_latest_format(const Table& t);
bool has_format_of_level_12(const Table& t);
Tables::Tier tier_of(const Table& t);

// Those tables, and all that a client cannot use without them: their hidden tables, and the tables that foreign keys
// connect with them.
class RecentTables {
 public:
  explicit RecentTables(Tables tables);
  bool any() const;
  bool contains(TableId id) const;
  const RecentTables* newest() const { return newest_.get(); }  // the next tier; null: it has no tables
  Tables::Tier tier_of(TableId id) const;                       // the highest one that contains it
  // Whether each table that the two have in common has the same tier in both.
  bool agrees_with(const RecentTables& other) const;

 private:
  using Tier = Tables::Tier;
  RecentTables(Tables tables, Tier tier);
  RecentTables next_tier() const;
  bool counts(const Tables::Outline& t) const { return t.tier >= tier_; }
  bool same_tables(const RecentTables& other) const;
  bool contains_itself(TableId id) const;
  void look_around(TableId first, std::set<TableId>* seen);

  Tables tables_;
  Tier tier_;
  std::shared_ptr<const RecentTables> newest_;
  std::set<TableId> connected_;  // recent only through foreign keys, or through their hidden tables
};

}  // namespace ndb::meta
