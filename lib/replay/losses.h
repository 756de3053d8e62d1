// What a restore cannot bring back as it was: values, rows, constraints, triggers. It finds all of them before it
// writes, and goes on only if the user has accepted them.
#pragma once
#include <string>
#include <vector>

#include "admin/client.h"

namespace ndb::restore {

class Losses {
 public:
  Losses(const admin::Client& tool, bool are_accepted) : tool_(tool), are_accepted_(are_accepted) {}

  bool are_accepted() const { return are_accepted_; }
  void add(std::string sentence);  // an accepted one is a warning
  Failure refusal() const;         // none if all are accepted; several are named in notes

 private:
  const admin::Client& tool_;
  bool are_accepted_;
  std::vector<std::string> sentences_;
};

}  // namespace ndb::restore
