// Keeps this server's objects and the cluster's alike. It remembers each local object's state. After a statement, it
// gives the cluster what differs from that, or restores it. When the cluster's objects change, it writes them into the
// server. After each call, standing() knows what is still in doubt.
#pragma once
#include "event_runner.h"
#include "object_report.h"
#include "shared_list.h"
#include "standing.h"
#include "startup_files.h"
#include "trigger_marks.h"
#include "triggers.h"

namespace ndb::mariadb {

struct PushResult {
  ObjectNames written;      // to the cluster; folded
  bool needs_lock = false;  // nothing is written yet
  ObjectNames tied;         // the new objects that stay local with their tables
  std::vector<std::string> warnings;
  Failure failure;
  enum class Fate : std::uint8_t { stays_local, is_sent_later, is_undone };
  Fate fate = Fate::stays_local;  // of the change, after a failure
};

class ObjectSharer {
 public:
  enum class Pull : std::uint8_t {
    tables,     // it follows the catalog, and repeats what has failed
    look,       // it also reads the stores, but their silence raises no doubt
    announced,  // they may have changed
  };
  ObjectSharer(THD* thd, StartupFiles startup);

  void pull(Pull what);
  PushResult push(ObjectReport report);
  void tend();       // periodically
  void read_anew();  // the server's objects have changed unseen

  bool has_triggers() const { return !families_.front().known.empty() || objects_.denial; }
  bool is_behind() const { return static_cast<bool>(failure_); }
  const std::string& trouble() const { return trouble_; }  // why statements are refused
  // Another server has run the statement, its result is still there, and this server has not asked before.
  bool claim(std::uint64_t statement, bool renames);
  void announce_later() { owes_announcement_ = true; }
  EventRunner& events() { return runner_; }
  std::map<ObjectName, bool> list();  // whether each is shared

 private:
  struct Source {
    ObjectStore store;
    bool is_owed = true;   // it may have a change that has returned
    bool is_read = false;  // at least once
    Failure denial{};      // by the certificate
  };
  struct Family {
    ObjectFamily bit;
    LocalObjects* objects;
    Source* source;
    Objects known{};
    bool is_read = false;
    ObjectChanges unwritten{};  // they undo a statement
  };

  bool is_shared(const ObjectName& name) const { return lists_.shared.contains(name); }
  void note(Failure failure);
  void prepare();
  void follow_tables();
  void refresh(Source& source);
  Failure apply(Family& family);
  void remember(Family& family, const ObjectName& name, const std::optional<std::string>& state);
  void add_callers(ObjectNames* doubted) const;
  void show_roles() const;
  void show_doubts();

  // object_push.cc
  void keep_changes_of_init_file();
  void share_tied_objects(ObjectReport* report) const;
  void warn_of_tied_objects(PushResult* result) const;
  void push(Family& family, const ObjectReport& report, PushResult* result);
  ObjectNames list_ahead(const Family& family, const ObjectReport& report, const ObjectStore::Entries& entries);
  Failure store(Family& family, const ObjectReport& report, ObjectStore::Entries entries);
  PushResult::Fate give_up(Family& family, const ObjectReport& report, const ObjectChanges& changes, Error error);
  Failure undo(Family& family);

  std::shared_ptr<const meta::Catalog> catalog_;
  std::unique_ptr<LocalObjects> views_, routines_, events_, users_;
  Triggers triggers_;
  Source objects_{ObjectStore(ObjectStore::Of::objects)};
  Source accounts_{ObjectStore(ObjectStore::Of::accounts)};
  std::array<Family, 5> families_;
  ObjectLists lists_;
  StartupFiles startup_;
  TriggerMarks marks_;
  EventRunner runner_;
  ObjectNames due_;                  // the cluster's state has yet to be written here
  ObjectNames unfollowed_;           // the same for a change of their table or database
  ObjectNames misspelt_;             // tables whose triggers spell their name with other capitals
  std::set<std::uint64_t> claimed_;  // stamps
  std::uint64_t generation_ = 0;     // of the dictionary, with catalog_
  std::uint64_t followed_ = 0;       // the same, when the objects last followed their tables
  Failure failure_;                  // the first of the last pull
  std::string trouble_;
  bool owes_announcement_ = false, owes_marks_ = true;
  Time next_push_ = 0;
};

}  // namespace ndb::mariadb
