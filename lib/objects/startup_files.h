// The files of the shared views and triggers, as they were before init_file ran. MariaDB announces none of its
// statements, so only these files tell its changes from those that the server has missed while it was down.
#pragma once
#include "objects/local.h"
#include "objects/surroundings.h"

namespace ndb::objects {

class StartupFiles {
 public:
  StartupFiles() = default;
  StartupFiles(const Home& home, const ObjectNames& shared);  // REQUIRES: init_file has not begun

  bool empty() const { return texts_.empty(); }
  void note(const ObjectName& name);  // the engine has written it
  void forget(ObjectFamily family);
  // Those that have been replaced or dropped. `now`: all objects of one family.
  ObjectNames changed(ObjectFamily family, const LocalFamily& kind, const Objects& now) const;

 private:
  const Home* home_ = nullptr;
  std::map<ObjectName, std::string> texts_;  // empty: it has no file
};

}  // namespace ndb::objects
