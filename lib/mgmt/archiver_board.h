// Below feature level 12, the archivers that have reported to this server and were not stopped on purpose. The list
// outlasts a restart, because an archiver often dies together with the host of a management server. From that level on
// the catalog has them (meta/protection.h), and the board keeps only those that have not reported since.
#pragma once
#include <map>

#include "mgmt/options.h"
#include "view/recovery.h"

namespace ndb::mgmt {

class ArchiverBoard {
 public:
  explicit ArchiverBoard(KeptText* file) : file_(file) {}  // null: the list is only in memory

  void load(Time now, std::uint64_t cluster);  // does nothing for the cluster of the last call
  Failure post(Time now, view::ArchiverState state);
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
