// One record for each object: whose it is, and what the server still has to do about it. Four files of the data
// directory keep what must outlast a restart.
//
//   none ◀──▶ pull      pull: the cluster's state has yet to be written here
//     ▲        ▲        push: the server's state has yet to reach the cluster. That debt only becomes a pull if
//     └▶ push ◀┘              another server has changed the object since.
#pragma once
#include "objects/local.h"
#include "objects/surroundings.h"

namespace ndb::objects {

class Ledger {
 public:
  enum class Debt : std::uint8_t { none, pull, push };
  struct Record {
    // The server has it from the cluster, or has given it. So it finds out which were dropped while it was down.
    bool is_shared = false;
    Debt debt = Debt::none;
    bool is_given_up = false;  // its push is a drop, because a local object has taken the name
    bool is_dirty = false;     // a failed statement has changed it, and has yet to be undone
    bool is_misspelt = false;  // a trigger that spells its table with other capitals than this server does
    ObjectNames unfollowed{};  // the subjects of a change of its table or database that could not be written
    ObjectNames ties{};        // it is local only because these are
    bool operator==(const Record&) const = default;
  };

  explicit Ledger(Home& home);  // as it was saved; each shared object has a debt
  Failure save();               // the sessions see the names from then on. It drops the records that say nothing.

  const std::map<ObjectName, Record>& records() const { return records_; }
  const Record& of(const ObjectName& name) const;
  Record& edit(const ObjectName& name) { return records_[name]; }
  ObjectNames select(const std::function<bool(const Record&)>& filter) const;
  ObjectNames shared() const { return select(&Record::is_shared); }
  ObjectNames owing(Debt debt) const;
  ObjectUses ties() const;
  bool is_shared(const ObjectName& name) const { return of(name).is_shared; }
  bool is_unsent(const ObjectName& name) const { return of(name).debt == Debt::push; }

  void owe_pull(const ObjectName& name);  // unless it owes a push
  void owe_push(const ObjectName& name, std::uint64_t now_s);
  void owe_drop(const ObjectName& name, std::uint64_t now_s);  // the server's own object stays, and is local
  void cancel_push(const ObjectName& name);
  std::uint64_t unsent_at_s() const { return unsent_at_s_; }

  std::uint64_t cluster() const { return cluster_; }
  void join(std::uint64_t cluster);  // what the server has from another one becomes its own

  // A server that dies while it creates an object must not take that object for its own when it returns. It treats it
  // as shared instead, and so keeps it only if the cluster has it.
  // `statement`: as in ObjectReport, or 0 if it has locked the name, so that no other one can end the expectation.
  void expect(const ObjectName& name, std::uint64_t statement) { expected_[name.folded()] = statement; }
  // A RENAME TABLE with shared views notes what each of its other names holds. The restart puts that back.
  void expect_move(const ObjectName& name, const std::optional<std::string>& state, std::uint64_t statement);
  ObjectChanges take_interrupted_moves();  // they stay on disk until their expectation ends
  bool is_expected_of_another(const ObjectName& name, std::uint64_t statement) const;
  void stop_expecting(const std::function<bool(const ObjectName&)>& filter);
  void adopt_orphans(ObjectFamily family, const ObjectNames& present);
  bool is_orphan(const ObjectName& name) const { return orphans_.contains(name.folded()); }

 private:
  void publish();
  ObjectUses load(std::string_view file);
  Failure save(std::string_view file, const ObjectUses& list);

  Home& home_;
  std::uint64_t cluster_ = 0, unsent_at_s_ = 0;
  std::map<ObjectName, Record> records_;
  std::map<ObjectName, std::uint64_t> expected_;  // folded, with their statements
  ObjectNames orphans_;                           // folded; they were expected before the restart
  ObjectChanges moving_;                          // some of the expected ones, as they were
  ObjectChanges interrupted_;                     // those that were moving before the restart
  std::map<std::string_view, ObjectUses> saved_;
  std::optional<Bulletin::Names> published_;
};

}  // namespace ndb::objects
