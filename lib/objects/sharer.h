// Keeps this server's objects and the cluster's alike. It remembers each local object's state. After a statement, it
// gives the cluster what differs from that, or restores it. When the cluster's objects change, it writes them into the
// server. After each call, the Bulletin knows what is still in doubt.
#pragma once
#include "objects/ledger.h"
#include "objects/marks.h"
#include "objects/report.h"
#include "objects/startup_files.h"
#include "objects/table_triggers.h"

namespace ndb::objects {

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
  ObjectSharer(Member& member, Home& home, const LocalFamilies& local, Ledger& ledger, ObjectStore& objects,
               StartupFiles startup);

  void pull(Pull what);
  void settle_debts();                        // once a statement has its locks; expect() includes it
  void expect(const ObjectReport& report);    // before the statement changes anything; push() must follow,
  void withdraw(const ObjectReport& report);  // ... or this, if the statement has not begun
  PushResult push(ObjectReport report);
  void tend();       // periodically
  void read_anew();  // the server's objects have changed unseen

  // rename_intent.h. If `has_ended` is true of a claim, the member's catalog has all that its statement has committed.
  Failure intend_rename(const std::string& claim, const std::vector<std::pair<ObjectName, ObjectName>>& pairs);
  void settle_renames(const std::function<bool(const std::string&)>& has_ended);

  bool has_triggers() const { return !families_.front().known.empty() || objects_.denial; }
  bool is_behind() const { return static_cast<bool>(failure_); }
  const std::string& trouble() const { return trouble_; }  // why statements are refused
  // Another server has run the statement, its result is still there, and this server has not asked before.
  bool claim(std::uint64_t statement, bool renames);
  Scheduler& events() { return scheduler_; }
  std::map<ObjectName, bool> list();  // whether each is shared

 private:
  using Debt = Ledger::Debt;
  struct Source {
    ObjectStore& store;
    bool is_owed = true;   // it may have a change that has returned
    bool is_read = false;  // at least once
    Failure denial{};      // by the certificate
  };
  struct Family {
    ObjectFamily bit;
    LocalFamily* objects;
    Source* source;
    Objects known{};
    bool is_read = false;
  };

  bool is_shared(const ObjectName& name) const { return ledger_.is_shared(name); }
  bool lacks_database(const ObjectName& name) const;
  const Family& family_of(unsigned bit) const { return *std::ranges::find(families_, bit, &Family::bit); }
  void look();
  void note(Failure failure);
  void prepare();
  void take_back_moves(Family& views);
  void follow_tables();
  void refresh(Source& source);
  Failure apply(Family& family);
  void remember(Family& family, const ObjectName& name, const std::optional<std::string>& state);

  // sharer_doubts.cc
  void add_doubts(const ObjectName& name, const Ledger::Record& record, Doubt* passing, Doubt* lasting) const;
  void add_callers(ObjectNames* doubted) const;
  void show_roles() const;
  void show_doubts();

  // sharer_push.cc
  void keep_changes_of_init_file();
  void share_tied_objects(ObjectReport* report) const;
  void warn_of_tied_objects(PushResult* result) const;
  void push(Family& family, ObjectReport report, PushResult* result);
  void expect(const Family& family, const ObjectReport& report, const ObjectNames& names);
  Failure store(Family& family, const ObjectReport& report, ObjectStore::Entries entries);
  PushResult::Fate give_up(Family& family, const ObjectReport& report, const ObjectStore::Entries& entries,
                           const Objects& now, Error error);
  Failure undo(Family& family);
  bool may_push() const;
  void push_debts(ObjectNames others);

  // sharer_triggers.cc
  Failure note_new_triggers(const ObjectStore::Entries& entries);
  TableEvents notes_to_send(const ObjectNames& written) const;
  bool knows_all_triggers() const;
  void settle_notes(const ObjectNames& written);  // as in PushResult

  Member& member_;
  Home& home_;
  Scheduler& scheduler_;
  Ledger& ledger_;
  std::shared_ptr<const meta::Catalog> catalog_;
  ObjectStore account_store_{ObjectStore::Of::accounts, member_};
  Source objects_, accounts_{account_store_};
  std::array<Family, 5> families_;
  StartupFiles startup_;
  TriggerMarks marks_{member_};
  std::set<std::uint64_t> claimed_;  // stamps
  std::uint64_t generation_ = 0;     // of the dictionary, with catalog_
  std::uint64_t followed_ = 0;       // the same, when the objects last followed their tables
  Failure failure_;                  // the first of the last pull
  std::string trouble_;
  bool owes_marks_ = true;
  bool owes_notes_ = true;  // the catalog's notes may differ from the triggers
  Time next_push_ = 0, next_look_ = 0;
  Version checked_ = 0;  // of the catalog, when the stores were last read
};

}  // namespace ndb::objects
