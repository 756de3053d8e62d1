// The rows of the table ndb_apply_status in a target cluster, and the changes to them that are not written yet.
//
//   source                  table_name    number
//   SOURCE                  (empty)       the position; only this row uses the other columns
//   SOURCE                  a table       its id in the source
//   SOURCE/only             a table       0: the position holds for these tables only
//   SOURCE/split            epoch         the last epoch that needed several transactions
//   SOURCE/events/OWN       next          the first event of the source's journal that is still to be applied
//                           version       of this cluster's catalog when it began to follow events
//                           seen          the last event of this cluster that the source is known to have repeated
//                           ID MEMBER     a member of follow::Link, by the identity of the source's table
//   SOURCE/MEMBER/OWN       an id there   a member of follow::Pair
//   OWN/restored            an id here    the epoch until which ndb-restore has written the table
//
// SOURCE and OWN are the ids of the two clusters. A restore of the table into a third one voids the rows that name OWN.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "meta/table.h"
#include "store/row.h"

namespace ndb::follow {

struct StatusRow {
  std::string source;
  std::string table{};
  std::uint64_t number = 0;
  std::uint64_t time_ms = 0;  // when the epoch of the position ended
  Epoch durable = 0;          // the newest epoch of the source, when that one was read
  Epoch local_epoch = 0;      // no change of the target up to this epoch can win a conflict any more
};

class Status {
 public:
  static meta::Table definition();
  static Failure check(const meta::Table& t);  // that has the name
  static const store::RowShape& shape();
  static StatusRow row_of(Bytes image);
  static std::string key_of(const std::string& source, const std::string& table);
  static std::string stored_name(const std::string& table);  // a long one ends with its hash

  void load(Bytes image);
  const StatusRow* find(const std::string& source, const std::string& table) const;
  std::uint64_t number(const std::string& source, const std::string& table) const;  // 0: there is no such row
  std::vector<StatusRow> of(const std::string& source) const;
  std::vector<StatusRow> positions() const;                       // also those at 0
  std::map<TableId, Epoch> restores(std::uint64_t own) const;     // by table
  std::set<std::string> chosen(const std::string& source) const;  // as stored, in lower case; none = all

  void put(StatusRow row);
  void erase(const std::string& source, const std::string& table);
  void erase_all(const std::string& source);
  void note(const std::string& source, const std::string& table, std::uint64_t number);  // 0 erases the row
  void note_restore(std::uint64_t own, TableId table, Epoch epoch);
  void choose(const std::string& source, const std::set<std::string>& tables);
  // The position holds for the tables that were chosen before; others lack their earlier changes. `names`: of a feed;
  // none = all. `tables`: their names at the position, if they are known.
  Failure follow_chosen(const std::string& source, const std::vector<std::string>& names,
                        const std::vector<std::string>& tables);
  void follow_rename(const std::string& source, const std::string& from, const std::string& to);  // if it is chosen

  struct Write {
    std::string key, image;  // without an image, the row is removed
  };
  std::size_t unsaved() const { return unsaved_.size(); }
  std::vector<Write> writes() const;
  void saved() { unsaved_.clear(); }

 private:
  using Key = std::pair<std::string, std::string>;
  std::map<Key, StatusRow> rows_;
  std::set<Key> unsaved_;
};

}  // namespace ndb::follow
