// Keeps this server's objects and the cluster's alike. It remembers each local object's state. After a statement, it
// gives the cluster what differs from that. When the cluster's objects change, it writes them into the server.
#pragma once
#include "event_runner.h"
#include "object_store.h"
#include "shared_list.h"
#include "triggers.h"

namespace ndb::mariadb {

enum ObjectFamily : std::uint8_t {
  kViews = 1,
  kTriggers = 2,
  kRoutines = 4,
  kEvents = 8,
  kAccounts = 16,
  kAllFamilies = 31
};

// What a statement may have done.
struct ObjectReport {
  unsigned families = 0;
  std::uint64_t statement = 0;  // a hash of its text; 0: there is none, and the cluster's changes prevail
  bool shares_new = false, shares_new_accounts = false;
  std::function<bool(const ObjectName&)> shares{};  // these, too, even if they have not changed
  std::set<ObjectName> unshares{};
  std::vector<std::pair<ObjectName, ObjectName>> renames{};  // of accounts
  std::optional<TableName> new_table{};                      // the triggers of an earlier one must not return
  unsigned creates = 0;                               // the families in which it can have made or replaced an object
  std::function<bool(const ObjectName&)> may_name{};  // false: another statement has made it, and will report it
};

class ObjectSharer {
 public:
  explicit ObjectSharer(THD* thd);

  Failure pull();  // a part that fails is tried again by the next call
  // True: it has written to the cluster. version_moved: another server has changed the same account, and has won.
  Result<bool> push(const ObjectReport& report);
  void tend();  // periodically

  bool has_work() const { return !list_.names.empty() || has_triggers_ || has_stores_; }  // false: pull() has none
  bool is_behind() const { return !due_.empty() || unpushed_ != 0; }
  std::uint64_t overwritten_accounts() const { return overwritten_accounts_; }  // with changes that were not pushed yet
  bool claim(std::uint64_t statement);  // another server has run it, and this one has not asked before
  std::map<ObjectName, bool> list();    // whether each is shared

 private:
  struct Family {
    ObjectFamily bit;
    LocalObjects* objects;
    Objects known{};
    bool is_read = false;
  };
  using Entries = std::map<ObjectName, ObjectStore::Entry>;

  bool is_shared(const ObjectName& name) const { return list_.names.contains(name); }
  ObjectStore& store_of(const ObjectName& name) { return name.is_account() ? accounts_ : objects_; }
  Failure prepare();
  Failure follow_tables();
  Failure apply(Family& family);
  Entries changes_in(const Family& family, const Objects& now, const ObjectReport& report);
  void leave_unreported(const Family& family, const ObjectReport& report, const Entries& written, Objects* now) const;
  Result<bool> push(Family& family, const ObjectReport& report);
  Result<Objects> read_with_idle_events(Family& family, const ObjectReport& report);
  void follow_events();
  Failure save_list();

  std::shared_ptr<const meta::Catalog> catalog_;
  std::unique_ptr<LocalObjects> views_, routines_, events_, users_;
  Triggers triggers_;
  std::array<Family, 5> families_;
  ObjectStore objects_{ObjectStore::Of::objects}, accounts_{ObjectStore::Of::accounts};
  EventRunner runner_;
  SharedList list_, saved_list_;
  std::set<ObjectName> due_;  // the cluster's state has yet to be written here
  std::set<ObjectName> changed_events_;
  std::set<std::uint64_t> claimed_;  // stamps
  std::uint64_t generation_ = 0;     // of the dictionary, whose tables the triggers have followed
  std::uint64_t overwritten_accounts_ = 0;
  unsigned unpushed_ = 0;  // families
  std::set<ObjectName> unpushed_new_;
  bool has_triggers_ = false, has_stores_ = false;
  Time next_look_ = 0;
};

}  // namespace ndb::mariadb
