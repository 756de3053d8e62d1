// Without ndb_log_bin, a binary log has only the writes of its own server. These classes tell them from those of
// others.
#pragma once
#include <map>
#include <set>

#include "server.h"

#include "feed/batch.h"
#include "objects/name.h"

namespace ndb::mariadb {

// While one exists, changes of the tables that its statement defines count as this server's.
class OwnDefinitions {
 public:
  explicit OwnDefinitions(LEX& statement);
  explicit OwnDefinitions(const std::string& database);  // only that of the database itself
  ~OwnDefinitions();
  OwnDefinitions(const OwnDefinitions&) = delete;
  OwnDefinitions& operator=(const OwnDefinitions&) = delete;

 private:
  const std::uint64_t number_;
};

class MissedWrites {
 public:
  // Something that another client has changed, and that the log would have: "table 'd.t'". Empty = nothing.
  // REQUIRES: the batches come in their order.
  std::string find(const feed::Batch& batch);

 private:
  bool note_stamp(const objects::ObjectName& object, const feed::Change& change);  // true: the object has changed

  std::set<std::uint64_t> own_sessions_;
  std::map<objects::ObjectName, std::uint64_t> event_stamps_;
};

}  // namespace ndb::mariadb
