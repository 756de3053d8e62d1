// A source table with the definition that the engine would give it (mariadb/ddl/definition.cc). The engine works from
// MariaDB's own structures, which a client does not have; this works from information_schema.
//
// The definition need not be valid: refusals.h asks the cluster's rules about it.
#pragma once
#include <map>

#include "create_statement.h"
#include "meta/table.h"
#include "source_table.h"

namespace ndb::sizing {

class ClusterTable {
 public:
  explicit ClusterTable(SourceTable source);  // REQUIRES: it has its statement

  const SourceTable& source() const { return source_; }
  const meta::Table& definition() const { return definition_; }
  // The parent of one of the definition's foreign keys, as SourceTable::quoted_name() has it.
  const std::string& parent_of(const meta::ForeignKey& key) const { return parents_.at(key.name); }

  // The source's columns come first in the definition. Digests and the hidden key follow.
  std::size_t stored_columns() const { return stored_columns_; }
  // The column itself, or the one that a digest stands for. REQUIRES: it is not the hidden key
  const SourceColumn& origin(std::size_t column) const { return source_.column(origins_.at(column)); }
  bool has_digest(const SourceColumn& column) const;

 private:
  using Parts = std::vector<meta::OrderedIndex::Part>;

  void add_index(const SourceIndex& index);
  void add_unique_key(const SourceIndex& index, const Parts& parts);
  void add_foreign_key(SourceForeignKey foreign);

  std::uint16_t number_of(std::string_view column) const;
  bool is_string(std::uint16_t column) const;
  std::uint64_t key_bytes(const meta::OrderedIndex::Part& part) const;
  bool is_long_unique(const SourceIndex& index, const Parts& parts) const;
  void shorten_by_digests(Parts* parts);
  void replace_by_digest(meta::OrderedIndex::Part* part);

  SourceTable source_;
  meta::Table definition_;
  std::size_t stored_columns_ = 0;
  std::vector<std::string> origins_;            // by column of the definition
  std::map<std::string, std::string> parents_;  // by the name of the foreign key
};

}  // namespace ndb::sizing
