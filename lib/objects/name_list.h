// The names that the cluster owns in this server's cache, as the file `ndb_objects` keeps them. After a restart, the
// server removes those that the cluster lacks: they were dropped meanwhile, or their creation has not committed.
#pragma once
#include "objects/surroundings.h"

namespace ndb::objects {

// Each name of such a file, with those that follow it with `>` before their kind. Empty if it is damaged.
ObjectUses names_in_list(Bytes file, std::uint64_t* cluster);

class NameList {
 public:
  explicit NameList(Home& home);

  const ObjectNames& names() const { return names_; }
  bool contains(const ObjectName& name) const { return names_.contains(name); }
  std::uint64_t cluster() const { return cluster_; }
  Failure change(const ObjectNames& added, const ObjectNames& removed);  // durably, or not at all
  void join(std::uint64_t cluster);                                      // another one, which owns none of the names

 private:
  Home& home_;
  std::uint64_t cluster_ = 0;
  ObjectNames names_;
};

}  // namespace ndb::objects
