// The cluster owns the shared objects, and this server's files and system tables are a cache of them.
//
//   claim     the names are refreshed and listed; other sessions stay away from them
//             MariaDB changes the cache
//   ========  commit: the cache is read back, and the rows change in one transaction
//   release   the names are overwritten from the cluster
//
// That last step is the only recovery. It also follows a failure, a restart, and a change by another server. An object
// that is not listed is local, and nothing overwrites it, apart from an account. One thread makes all calls.
#pragma once
#include "objects/local.h"
#include "objects/marks.h"
#include "objects/name_list.h"
#include "objects/table_triggers.h"

namespace ndb::objects {

// What a statement is about to change, as far as its parsed form tells.
struct ObjectChange {
  ObjectNames names{};
  std::uint64_t statement = 0;       // a hash of its text
  std::string table{};               // of its trigger, whose siblings may change their order
  bool drops = false;                // so it may name a local object
  bool shares_new = true;            // false: it creates nothing, or only local accounts
  bool renames_accounts = false;     // then none of them may be local
  bool affects_accounts = false;     // also others than it names, as DROP ROLE does
  ObjectNames joining{}, leaving{};  // accounts that become shared, or local
};

class ObjectCache {
 public:
  enum class Pull : std::uint8_t {
    tables,     // it follows the catalog, and repeats what has failed
    look,       // it also reads the stores, but their silence raises no doubt
    announced,  // they may have changed
  };
  using ClaimId = std::uint64_t;
  ObjectCache(Member& member, Home& home, const LocalFamilies& local, NameList& listed, ObjectStore& objects);

  // ---- recovery. After each call, the Bulletin knows what is still in doubt.
  void pull(Pull what);
  void tend();                                // periodically
  void invalidate(const ObjectNames& names);  // MariaDB may have changed these copies, or dropped these local objects

  // ---- changes. A result of true says that rows have changed. REQUIRES: the statement has its locks.
  Failure claim(ClaimId id, const ObjectChange& change);  // release() must follow, also after a failure
  Result<bool> commit(ClaimId id);
  void release(ClaimId id);
  Result<ObjectNames> local_objects_in(const std::vector<std::string>& databases);
  Result<bool> share(const std::vector<std::string>& databases);  // their local objects
  // Those that differ from the cluster's after a write to the grant tables, and perhaps the new ones. It needs no lock.
  Result<ObjectNames> edited_accounts(bool with_new);

  // ---- changes of tables and databases, whose commit point is the catalog's
  // Before the statement: no stored trigger is left that waits for one of these tables, apart from those `arriving`.
  Result<bool> prepare_tables(const ObjectNames& tables, const Objects& arriving);
  void drop_database(const std::string& name);
  bool follow_catalog();  // after the statement

  bool has_triggers() const;
  bool is_behind() const { return static_cast<bool>(failure_); }
  const std::string& trouble() const { return trouble_; }  // why statements are refused
  // Another server has run the statement, its result is still there, and this server has not asked before.
  bool is_repetition(std::uint64_t statement, bool renames);
  std::map<ObjectName, bool> list();  // whether each is shared

 private:
  struct Source {
    ObjectStore& store;
    unsigned families;
    bool is_owed = true;   // it may have a change that has returned
    bool is_read = false;  // at least once
    Failure denial{};      // by the certificate
  };
  struct Claim {
    ObjectChange change;
    meta::LeaseId lease = 0;
    ObjectNames names{};
    Objects before{};
    bool is_local = false;  // the statement drops a local object instead
  };

  LocalFamily& family_of(const ObjectName& name) const { return *families_.at(name.family()); }
  const Source& source_of(const ObjectName& name) const { return name.is_account() ? accounts_ : objects_; }
  std::optional<std::string> shared_state(const ObjectName& name) const;
  Objects shared_objects(unsigned family) const;
  bool is_claimed(const ObjectName& name) const;
  bool lacks_database(const ObjectName& name) const;
  Result<Objects> read(const ObjectNames& names) const;
  void note(Failure failure);
  void adopt_catalog();
  void refresh(Source& source);
  Failure find_local_objects();
  ObjectChanges consequences_of_catalog();
  Failure follow_tables();
  Failure overwrite(unsigned family);
  void recover(Pull what);

  // cache_changes.cc
  Failure check_usable(const Source& source) const;
  Failure choose_names(Claim* claim) const;
  void add_roles(ObjectChanges* changes) const;
  ObjectStore::Entry entry_for(const ObjectName& name, const std::optional<std::string>& state,
                               std::uint64_t statement) const;
  Result<bool> store(const ObjectChanges& changes, std::uint64_t statement);
  bool store_consequences();
  void store_table_identities();

  // cache_doubts.cc
  void add_callers(Doubts* doubts) const;
  Doubts lasting_doubts();
  void show_roles() const;
  void show_doubts();

  // cache_notes.cc
  Failure note_new_triggers(const ObjectChanges& changes);
  void settle_notes(const ObjectNames& written);

  // cache_upgrade.cc
  Failure finish_old_statements();
  Failure send_old_changes();

  Member& member_;
  Home& home_;
  Scheduler& scheduler_;
  const std::map<unsigned, LocalFamily*> families_;
  NameList& listed_;
  ObjectStore account_store_{ObjectStore::Of::accounts, member_};
  Source objects_, accounts_{account_store_, kAccounts};
  TriggerMarks marks_{member_};
  std::shared_ptr<const meta::Catalog> catalog_ = std::make_shared<meta::Catalog>();
  std::uint64_t generation_ = 0, followed_ = 0;  // of catalog_, and of the last one that the objects have followed
  // What the catalog or an event's last run means for a row. It counts as the cluster's state until the row changes.
  ObjectChanges consequences_;
  std::map<ClaimId, Claim> claims_;
  ObjectNames stale_;         // the cache may differ from the cluster
  ObjectNames half_written_;  // some of those; they may read right while MariaDB still has the old ones in memory
  ObjectNames unplaced_;      // the cluster has them, but something here is in their way
  Doubts conflicts_;          // the subjects of those of them that a session could miss
  std::map<ObjectName, ObjectName> subjects_;  // of the triggers in the cache
  Objects local_;                              // in the shared databases
  Objects all_accounts_;
  std::set<std::uint64_t> repeated_;  // stamps
  Failure failure_;                   // the first of the last pull
  std::string trouble_;
  bool knows_local_ = false, is_upgraded_ = false, owes_marks_ = true;
  bool owes_identities_ = true;  // the triggers of release 1.4 have none
  bool owes_notes_ = true;       // the catalog's notes may differ from the triggers
  Time next_write_ = 0, next_look_ = 0;
  Version checked_ = 0;  // of the catalog, when the stores were last read
};

}  // namespace ndb::objects
