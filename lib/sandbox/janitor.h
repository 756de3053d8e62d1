// Destroys a temporary sandbox if its owner is killed before it can do so itself.
#pragma once
#include <sys/types.h>

#include <string>

#include "os/files.h"

namespace ndb::sandbox {

class Janitor {
 public:
  explicit Janitor(const std::string& directory);  // forks a process that waits for the end of this one
  ~Janitor();                                      // ends that process
  Janitor(const Janitor&) = delete;
  Janitor& operator=(const Janitor&) = delete;

 private:
  os::Fd alive_;  // the end of a pipe, which closes with the owner
  pid_t process_ = -1;
};

}  // namespace ndb::sandbox
