// The archivers that this server has stored in its own file, under release 1.3 or earlier. The catalog has all others
// (meta/protection.h). One stays here, and counts as silent, until it reports there or is stopped on purpose.
#pragma once
#include <map>

#include "mgmt/options.h"
#include "view/recovery.h"

namespace ndb::mgmt {

class ArchiverBoard {
 public:
  explicit ArchiverBoard(KeptText* file) : file_(file) {}  // null: the list is only in memory

  void load(Time now, std::uint64_t cluster);  // does nothing for the cluster of the last call
  Failure forget(const std::string& directory);
  std::vector<view::ArchiverState> states(Time now) const;

 private:
  struct Report {
    view::ArchiverState state;
    Time received = 0;
  };
  Failure save();

  KeptText* const file_;
  std::uint64_t cluster_ = 0;
  std::map<std::string, Report> reports_;  // by directory
  std::string saved_;
};

}  // namespace ndb::mgmt
