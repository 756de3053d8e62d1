// A data node's part in table locks (meta/table_locks.h): it proposes them for its clients, and ends those whose owner
// it has lost. A hung owner loses its link with its lease (client_leases.h). It also proposes their notes about
// triggers (meta/triggers.h).
#pragma once
#include <map>

#include "node/server_desk.h"

namespace ndb::node {

class LockKeeper {
 public:
  explicit LockKeeper(Context& context) : context_(context) {}

  void on_call(const wire::Message& m, env::LinkId link, ServerDesk& desk);
  void on_triggers(const wire::Message& m, env::LinkId link);
  void on_result(const control::Member::Finished& f);
  void tick();  // at the end of every step
  // The named locks in the catalog and on their way there, with their holders' connections.
  std::map<std::string, std::uint64_t> taken_names() const;

 private:
  struct Caller {
    env::LinkId link = 0;
    std::uint64_t session = 0;
    std::uint32_t request = 0;
    std::optional<std::string> name{};  // of a named lock
  };
  Failure check_caller(const Reader& in, env::LinkId link, bool stops_writers) const;
  Failure check_rights(env::LinkId link, const std::vector<meta::LockedTable>& tables) const;
  void propose(const Caller& caller, meta::CommandBody body);
  void reply(const Caller& caller, const meta::CommandResult& result);
  void end_if_needed(meta::TableLockId id, const meta::TableLock& lock, bool has_link);

  Context& context_;
  std::map<meta::RequestId, Caller> callers_;
  std::map<meta::TableLockId, Time> deadlines_;  // for the owners to be seen again
  Time next_look_ = 0;
};

}  // namespace ndb::node
