// Changes that MariaDB has made on this server, and that the cluster could not take at that time. The file
// `ndb_backlog` in the data directory keeps them, and a thread submits them when it reaches a management server.
//
// None of them can harm what others have done meanwhile. In particular, DROP DATABASE is never among them.
#pragma once
#include "server.h"

#include <condition_variable>
#include <mutex>
#include <thread>

#include "backlog_file.h"
#include "dictionary.h"

namespace ndb::mariadb {

class Backlog {
 public:
  void start();  // before the dictionary has a catalog
  void stop();

  // Each tries at once, and returns the outcome. The change stays in the backlog after a temporary error.
  Failure publish_database(THD* thd, const meta::Database& database);
  Failure retry_database(const std::string& name);  // if it is in the backlog, in any spelling
  // The copy of an ALTER TABLE gets its final name in the same database, or is dropped if that is empty.
  Failure settle_copy(const TableName& copy, const std::string& final_name);

  bool has_database(const std::string& name);
  void forget_database(const std::string& name);  // it was dropped, or the cluster's has changed, which then prevails

 private:
  using Change = BacklogChange;

  Failure add_and_submit(THD* thd, const Change& change);
  Failure submit(THD* thd, const Change& change);
  bool has(const Change& change);
  void load();
  void save() const;  // REQUIRES: mutex_
  void run();

  std::mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ = false;
  std::vector<Change> changes_;
  unsigned submitters_ = 0;  // statements that try at this moment; the thread leaves the backlog to them
  std::thread thread_;
};

Backlog& backlog();

}  // namespace ndb::mariadb
