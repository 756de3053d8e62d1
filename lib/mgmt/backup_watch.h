// Asks the writers of the newest backup, every few seconds and when they return, how large their files of it are.
// It reads no file: `ndb-mgm backup verify` does that. A writer that is down keeps its last answer.
#pragma once
#include <map>
#include <string_view>
#include <vector>

#include "meta/catalog.h"

namespace ndb::mgmt {

struct Context;

class BackupWatch {
 public:
  void step(Context& context);
  void on_report(Time now, NodeId node, std::uint32_t request, std::string_view text);
  std::uint64_t backup() const { return backup_.id; }  // 0 = none
  std::vector<NodeId> missing_parts() const;

 private:
  struct Holder {
    Time ask_at = 0;
    bool lacks_files = false;
    std::uint64_t bytes = 0;  // of its files; 0 = unknown
  };
  void choose_backup(Context& context);

  Version version_ = 0;  // of the catalog from which the backup was chosen
  meta::Backup backup_;
  std::uint32_t request_ = 0;
  std::map<NodeId, Holder> holders_;
};

}  // namespace ndb::mgmt
