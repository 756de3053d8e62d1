// InnoDB's indexes of a table, in the order in which a write passes them, and their foreign keys.
//
// That is the order of SHOW CREATE TABLE, except that MariaDB tests hashed unique keys before it calls the engine. A
// foreign key belongs to the first index that begins with its columns, in the child and in the parent.
#pragma once
#include "client/constraints/table_rules.h"

namespace ndb::client {

class IndexOrder {
 public:
  struct Index {
    std::string name;
    std::vector<meta::OrderedIndex::Part> parts;  // its own, and then the rest of the clustered key
    TableId keyed = 0;                            // the table that has a row for each value; 0: it is not unique
    bool is_hashed = false;
    std::vector<const Reference*> parents{}, children{};  // by the names of their databases and keys
  };

  IndexOrder(const meta::Catalog& catalog, const TableRules& rules);  // REQUIRES: the rules outlive it

  const std::vector<Index>& indexes() const { return indexes_; }
  // The number of the index in which this table is the child, or the parent, of a key.
  std::size_t as_child(const Reference& ref) const { return as_child_.at(ref.key); }
  std::size_t as_parent(const Reference& ref) const { return as_parent_.at(ref.key); }
  // The foreign keys that a new row passes before it can be a duplicate in this key.
  std::vector<const Reference*> parents_before(TableId keyed) const;
  // Keys that compare as InnoDB orders the entries of these rows.
  std::vector<std::string> sort_keys(std::size_t index, std::span<const Bytes> images) const;

 private:
  std::size_t index_for(const std::vector<std::uint16_t>& columns);

  const TableRules& rules_;
  std::vector<Index> indexes_;
  std::map<const meta::ForeignKey*, std::size_t> as_child_, as_parent_;
};

}  // namespace ndb::client
