#include "refusals.h"

#include <algorithm>

#include "base/text.h"
#include "column_types.h"
#include "connector/quoting.h"
#include "meta/check_definition.h"
#include "meta/features.h"
#include "meta/joined_columns.h"
#include "meta/names.h"
#include "meta/word_table.h"
#include "schema/index_comment.h"

namespace ndb::sizing {
namespace {

// Each function adds what one part of the table gives.
class Refusals {
 public:
  explicit Refusals(const ClusterTable& table)
      : table_(table), source_(table.source()), definition_(table.definition()) {}

  std::vector<std::string> take() { return std::move(reasons_); }

  void check_clauses() {
    const CreateStatement statement(source_.statement);
    if (statement.has_option("WITH SYSTEM VERSIONING")) add("WITH SYSTEM VERSIONING");
    if (statement.has_in_body("WITHOUT OVERLAPS")) add("WITHOUT OVERLAPS");
    if (statement.has_option("DATA DIRECTORY")) add("DATA DIRECTORY");
    if (statement.has_option("INDEX DIRECTORY")) add("INDEX DIRECTORY");
    if (statement.is_encrypted()) add("ENCRYPTED=YES");
    if (is_copy(definition_)) add("a name that ends in {}", meta::kCopySuffix);
    if (source_.engine == "MRG_MyISAM") add("the engine MERGE, which needs MyISAM tables");
  }

  void check_columns() {
    if (table_.stored_columns() == 0) add("only virtual columns");
    for (std::size_t i = 0; i < table_.stored_columns(); i++) {
      if (table_.origin(i).auto_increment && !is_integer(definition_.columns[i].type))
        add("AUTO_INCREMENT on a floating-point column");
    }
    if (definition_.columns.size() > limits::kColumnsMax) add("more than {} columns", limits::kColumnsMax);
    // The cluster's own sentence advises TEXT, as which the engine already stores all that it can.
    if (meta::definition::check_columns(definition_).text.starts_with("a row "))
      add("more than {} bytes in indexed columns and those of a fixed size", limits::kRowBytesMax);
  }

  void check_indexes() {
    if (definition_.fulltext.size() > meta::kFullTextIndexesMax)
      add("more than {} full-text indexes", meta::kFullTextIndexesMax);
    for (const SourceIndex& index : source_.indexes) {
      if (index.kind == "SPATIAL" || index.kind == "VECTOR") add("the {} index {}", lowered(index.kind), index.name);
      if (const auto global = schema::says_global(index.comment); !global) add("{}", global.failure().sentence());
    }
    for (const meta::FullTextIndex& index : definition_.fulltext) {
      if (lacks_collation(table_.origin(index.columns.front())))
        add("the collation of the full-text index {}", index.name);
      if (meta::definition::check_keys(word_table(definition_, index))) {
        add("the full-text index {} beside a primary key of more than {} bytes", index.name,
            limits::kIndexBytesMax - meta::kWordKeyBytesMax);
      }
    }
  }

  void check_foreign_keys(const ClusterTables& all) {
    if (definition_.foreign.size() > limits::kConstraintsMax) add("more than {} foreign keys", limits::kConstraintsMax);
    for (const meta::ForeignKey& key : definition_.foreign) {
      if (const auto parent = all.find(table_.parent_of(key)); parent != all.end()) check_parent(key, *parent->second);
      for (const std::uint16_t column : key.columns) check_child_column(key, table_.origin(column));
    }
  }

  // The cluster names only the first fault of a definition, so it would repeat one that is listed already.
  void check_other_rules() {
    if (!reasons_.empty()) return;
    if (const Failure failure = check_definition(definition_)) add("{}", failure.sentence());
  }

  void check_dates(const Contents& contents) {
    for (std::size_t i = 0; i < table_.stored_columns(); i++) {
      if (const std::int64_t count = contents.columns[i].bad_dates)
        add("impossible or incomplete dates in {} ({})", table_.origin(i).name, count);
    }
  }

 private:
  template <class... Arguments>
  void add(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    reasons_.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
  }

  void check_parent(const meta::ForeignKey& key, const ClusterTable& parent) {
    bool has_member_digest = false, is_comparable = true;
    for (std::size_t i = 0; i < std::min(key.columns.size(), key.parent_columns.size()); i++) {
      const int found = parent.definition().column(key.parent_columns[i]);
      if (found < 0) continue;  // then it has no such index either
      const auto number = static_cast<std::size_t>(found);
      const SourceColumn &own = table_.origin(key.columns[i]), &other = parent.origin(number);
      if (!comparable(definition_.columns[key.columns[i]], parent.definition().columns[number], meta::kNewestLevel))
        add("a foreign key from {} {} to {}", own.name, own.full_type, other.full_type);
      if (other.has_members() && parent.has_digest(other)) has_member_digest = true;
      if (lacks_collation(own)) is_comparable = false;
    }
    if (!is_comparable) return;  // check_child_column() names the cause
    if (referenced_key(parent.definition(), key) || referenced_index(parent.definition(), key) != nullptr) return;
    if (has_member_digest) {
      add("a foreign key to an ENUM or SET in a key of {} whose texts exceed {} bytes", key.parent,
          limits::kIndexBytesMax);
    } else {
      add("a foreign key to columns of {} that no index names", key.parent);
    }
  }

  void check_child_column(const meta::ForeignKey& key, const SourceColumn& column) {
    if (column.is_virtual) add("a foreign key on the virtual column {}", column.name);
    if (lacks_collation(column)) add("the collation {} in the foreign key on {}", column.collation, column.name);
    const bool changes_it = key.on_update > meta::Action::restrict || key.on_delete == meta::Action::set_null;
    if (!changes_it) return;
    if (table_.has_digest(column) || feeds_virtual_index(column))
      add("a foreign key that changes {}, from which an index is computed", column.name);
  }

  // A text in an expression may look like a name, and so close a circle.
  bool feeds_virtual_index(const SourceColumn& column) const {
    std::vector<const SourceColumn*> fed{&column};
    for (std::size_t next = 0; next < fed.size(); next++) {
      const std::string name = connector::quote_name(fed[next]->name);
      for (const SourceColumn& user : source_.columns) {
        if (!user.is_virtual || !user.expression.contains(name) || std::ranges::contains(fed, &user)) continue;
        if (source_.is_indexed(user)) return true;
        fed.push_back(&user);
      }
    }
    return false;
  }

  const ClusterTable& table_;
  const SourceTable& source_;
  const meta::Table& definition_;
  std::vector<std::string> reasons_;
};

}  // namespace

std::vector<std::string> refusals_of(const ClusterTable& table, const Contents& contents, const ClusterTables& all) {
  Refusals refusals(table);
  refusals.check_clauses();
  refusals.check_columns();
  refusals.check_indexes();
  refusals.check_foreign_keys(all);
  refusals.check_other_rules();
  refusals.check_dates(contents);
  return refusals.take();
}

}  // namespace ndb::sizing
