// Carries out changes of definitions and waits for them, for every front end. Each call returns when the connection's
// catalog has the result.
#pragma once
#include "client/cluster.h"
#include "client/schema.h"

namespace ndb::schema {

// What differs between the front ends.
class Requester {
 public:
  virtual bool is_interrupted() const = 0;
  // A job or a lock holds the table. A failure ends the wait.
  virtual Failure may_wait(const Failure& busy, Time waited) = 0;
  virtual Failure await(Version version) = 0;  // of the catalog with a change; 0 = nothing has changed

 protected:
  ~Requester() = default;
};

class Executor {
 public:
  using Until = client::Schema::Until;
  Executor(client::Schema& schema, client::Cluster& cluster, Requester& requester)
      : schema_(schema), cluster_(cluster), requester_(requester) {}

  Failure in_turn(const std::function<Result<Version>()>& request);  // repeats it while the table is busy
  // With Until::ended, it also waits for new indexes, and for columns on their way between memory and disk.
  Result<client::Schema::Redefined> change(const meta::Table& old, const meta::TableChange& change, Until until);
  // The same without these waits.
  Result<client::Schema::Redefined> commit(const meta::Table& old, const meta::TableChange& change, Until until);
  Failure rename(const meta::RenameTables& renames);

  Failure await_indexes(const std::string& table);
  Failure await_columns(const std::string& table, Version after);  // those that began to move later

 private:
  Result<client::Schema::Redefined> submit(const meta::Table& old, const meta::TableChange& change, Until until);
  Result<client::Schema::Redefined> rebasing(
      const meta::Table& old, const std::function<Result<client::Schema::Redefined>(const meta::Table&)>& request);
  Failure update_counter(const meta::Table& old, const meta::TableChange& change);
  void await_next_catalog(Version known);

  client::Schema& schema_;
  client::Cluster& cluster_;
  Requester& requester_;
};

}  // namespace ndb::schema
