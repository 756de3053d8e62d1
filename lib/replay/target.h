// A table of the target cluster: keeps its definition in step with the source's, and turns lines into its rows.
#pragma once
#include "admin/client.h"
#include "load/row_builder.h"
#include "replay/input.h"
#include "replay/versions.h"

namespace ndb::apply {

enum class Mode : std::uint8_t {
  strict,
  lenient,  // unique indexes stay, and the columns may have any order
  two_way,  // as `lenient`, and the table takes the revisions of the source
};

class Target {
 public:
  // Creates the table if it is missing, without foreign keys. Adds the columns and ordered indexes that it lacks, and
  // drops the unique indexes that the source lacks.
  Failure open(admin::Client& tool, client::Cluster& cluster, meta::Table source, Mode mode);
  // When two clusters write to each other: follows a higher revision, and takes the rows of a lower one as they are.
  // False: the revisions do not tell. `followed`: an earlier definition of the same table has been opened.
  Result<bool> open_by_revision(admin::Client& tool, client::Cluster& cluster, const meta::Table& source,
                                const meta::Table* former, bool followed);
  Failure use(const client::Table& table) { return use(table, table.definition()); }  // as it is
  Failure use(const client::Table& table, const meta::Table& version);                // whose rows the source sends
  // True: this cluster has rebuilt the table, and table() is its new version.
  bool follow_own_rebuild(client::Cluster& cluster);
  const client::Table& table() const { return table_; }

  Failure convert(const Line& line, VersionedRow* row);
  Failure bring_up_to_date(VersionedRow* row) { return upgrades_.apply(table_.definition(), row); }

 private:
  Failure follow_attributes(admin::Client& tool, client::Cluster& cluster, const meta::Table& source, Mode mode);

  client::Table table_;
  loading::RowBuilder rows_, keys_;
  loading::JsonReader reader_{false};
  loading::Record record_;
  Upgrades upgrades_;
};

// The source has rebuilt a table. If the table here still is like its former version, it is rebuilt in the same way.
// `before`: its id here when that was first tried; 0 = unknown.
Failure rebuild(admin::Client& tool, client::Cluster& cluster, meta::Table former, meta::Table source, TableId before,
                Mode mode);

// Before a table is dropped: other tables lose their foreign keys to it, with a warning.
Failure release_children(admin::Client& tool, client::Cluster& cluster, const std::string& name);

// Raises the revision of a table to this one, and to 1 at least. Before feature level 7, it does nothing.
Failure revise(admin::Client& tool, client::Cluster& cluster, const std::string& table, std::uint32_t revision);

// The definition is from before a rebuild that has happened here, and that has moved columns.
bool is_outdated(const meta::Table& source, const meta::Table& here);

// A column that the source has added after its first `known` ones must not meet one that only this cluster has: that
// would pass for a rename. `known` is 0 if nobody has counted.
Failure check_new_columns(client::Cluster& cluster, const meta::Table& source, std::size_t known);

Failure other_order(const std::string& table);  // of its columns

}  // namespace ndb::apply
