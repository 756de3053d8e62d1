// The shared objects in the cluster: the rows of mysql.ndb_objects or mysql.ndb_accounts. As rows, they reach backups,
// the archive and a second cluster. MariaDB does not see these tables.
//
// Whoever may write them can run SQL on every server. They lie in the database `mysql`, so that a certificate which is
// confined to another database has no right to them.
#pragma once
#include "objects/surroundings.h"

namespace ndb::objects {

inline constexpr std::string_view kObjectTables[] = {"ndb_objects", "ndb_accounts", "ndb_triggered"};
// Release 1.4 has a row of this kind during a RENAME TABLE. It has no database, so no server installs it.
inline constexpr std::string_view kRenameKind = "RENAME";

bool is_lack_of_right(Error e);
// Entry::written_s of a trigger that release 1.4 has stored. An identity has 64 random bits.
inline bool is_time(std::uint64_t written_s) { return written_s != 0 && written_s <= UINT32_MAX; }

class ObjectStore {
 public:
  struct Entry {
    std::optional<std::string> state;  // nothing: the object was dropped not long ago
    std::uint64_t statement = 0;       // a hash of the one that has made this state,
    std::uint64_t server = 0;          // ... and of that server
    std::uint64_t stamp = 0;           // random; it changes with each write
    // In the row of an event: the due time of its last claimed run. In that of a trigger: the identity of its table,
    // by which a server or a restore finds that table if the row has missed a rename. A copy gets another identity.
    std::uint64_t written_s = 0;
  };
  using Entries = std::map<ObjectName, Entry>;
  enum class Of : std::uint8_t { objects, accounts, marks };
  static meta::Table definition(Of what);
  static bool exists(Of what, const meta::Catalog& catalog);
  static bool is_in(Of what, const meta::Table& t);
  ObjectStore(Of what, Member& member) : what_(what), member_(member) {}

  // Returns the names whose entries have changed.
  Result<std::set<ObjectName>> refresh(const meta::Catalog& catalog);
  bool exists(const meta::Catalog& catalog) const { return exists(what_, catalog); }
  static std::pair<ObjectName, store::Value> object_in(const store::RowShape& shape, Bytes image);  // with its state
  static std::uint64_t written_in(const store::RowShape& shape, Bytes image);                       // Entry::written_s
  const std::map<ObjectName, Entry>& entries() const { return entries_; }
  std::optional<std::string> state_of(const ObjectName& name) const;

  // All or nothing, and durably. `if_unchanged`: version_moved if another server has written one since refresh().
  static Failure write(std::map<ObjectStore*, Entries> parts, bool if_unchanged);
  // False: this run or a later one is taken. version_moved: the event has changed since refresh().
  Result<bool> claim_run(const ObjectName& event, std::uint64_t due_s) const;

 private:
  struct Opened {
    std::shared_ptr<client::Cluster> cluster;
    client::Table table;
  };
  Result<Opened> open(const std::shared_ptr<client::Cluster>& given = {}) const;
  Failure create_if_missing() const;
  void stamp(Entries* entries) const;
  Result<bool> has_changed(client::Cluster& cluster, const client::Table& table) const;
  Result<std::set<ObjectName>> read(client::Snapshot& snapshot, const client::Table& table);
  Failure put(client::Transaction& x, const client::Table& table, const ObjectName& name, const Entry& entry,
              bool if_unchanged) const;

  const Of what_;
  Member& member_;
  std::map<ObjectName, Entry> entries_;
};

}  // namespace ndb::objects
