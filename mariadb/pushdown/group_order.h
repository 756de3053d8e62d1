// Sorts the groups of a group_by_handler, for which MariaDB does not evaluate ORDER BY. Ties are broken by GROUP BY.
#pragma once
#include "server.h"

#include <variant>

#include "group_query.h"

namespace ndb::mariadb {

class GroupOrder {
 public:
  static bool can_sort(const ORDER* order);
  GroupOrder(const ORDER* order, const std::vector<GroupQuery::Key>& keys);

  void add_present_row();  // evaluates the terms; rows are numbered from 0
  bool precedes(std::size_t a, std::size_t b) const;

 private:
  struct Term {
    Item* item;
    bool descending;
    const CHARSET_INFO* collation;  // of the texts that stand for its values
  };
  using Key = std::variant<std::monostate, longlong, ulonglong, double, std::string>;  // NULL comes first
  void add_term(Item* item, bool descending);
  static Key key_of(Item& item);

  std::vector<Term> terms_;
  std::vector<Key> keys_;  // those of one row follow each other
};

}  // namespace ndb::mariadb
