// The flushes that let MariaDB use a completed index.
//
// No metadata lock protects them. So a statement may have the old definition open while it waits for a row, and the
// next statement of the row's holder waits for the flush. MariaDB sees no deadlock in that. A flush that stalls is
// therefore taken back, and tried again later. If that does not help, new transactions ask for a discovery, whose
// metadata lock lets the open ones finish.
#pragma once
#include "server.h"

#include <map>
#include <mutex>

#include "dictionary.h"

namespace ndb::mariadb {

class IndexFlushes {
 public:
  void note(const TableName& table, const std::string& old_version);  // before its flush
  void tend(THD* thd);                                                // periodically
  bool keeps_stalling(const std::string& old_version);

 private:
  struct Flush {
    TableName table;
    Time due = 0;
    int stalls = 0;
  };
  std::mutex mutex_;
  std::map<std::string, Flush> by_version_;
};

IndexFlushes& index_flushes();

}  // namespace ndb::mariadb
