// RENAME TABLE with several pairs. MariaDB renames one table after the other, and renames them back if a later pair
// fails. The engine only notes these calls, and gives the cluster all of them when it gets the last one.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

class Renames {
 public:
  explicit Renames(THD* thd) : thd_(thd), next_(thd->lex->query_tables) {}

  // Of the statement that this thread runs. Null: there are none.
  static const Renames* pending();
  // `from` is a table of the cluster, if the renames so far are taken as made.
  static Failure add(THD* thd, const TableName& from, const TableName& to);

  // What the cluster still calls the table that has got this name. Nothing: the name has been given up.
  std::optional<TableName> present_name(TableName name) const;

 private:
  bool has_more_tables() const;
  Failure submit();

  THD* thd_;
  const TABLE_LIST* next_;  // the pair of the statement that is due next
  std::vector<std::pair<TableName, TableName>> pairs_;
  bool is_doomed_ = false, has_submitted_ = false;
  bool is_refused_ = false;  // by the cluster. MariaDB then undoes each pair, also the one that has failed
};

}  // namespace ndb::mariadb
