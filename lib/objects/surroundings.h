// All that this library needs of an SQL server besides its objects. The storage engine and the simulator provide it.
#pragma once
#include "client/cluster.h"
#include "meta/catalog.h"
#include "objects/name.h"

namespace ndb::objects {

// The server as a member of the cluster.
class Member {
 public:
  virtual ~Member() = default;
  virtual std::uint64_t identity() const = 0;  // the same after a restart
  virtual Time now() const = 0;
  virtual std::uint64_t unix_now_s() const = 0;
  virtual std::uint32_t random() = 0;

  virtual Result<std::shared_ptr<const meta::Catalog>> catalog() const = 0;
  virtual bool refresh_catalog() = 0;            // false: the cluster does not answer
  virtual Version catalog_version() const = 0;   // the newest that the server has seen
  virtual std::uint64_t generation() const = 0;  // changes with any table or database, and is never 0
  virtual Failure check_contact() const = 0;
  virtual Result<std::shared_ptr<client::Cluster>> connection() = 0;
  virtual Failure create_table(const meta::Table& table) = 0;  // catalog() is fresh afterwards, also after a failure
  virtual bool has_certificate() const = 0;
  virtual bool may_write(const meta::Table& table) const = 0;

  virtual meta::LeaseId lease() const = 0;
  virtual bool is_current() const = 0;
  virtual Failure await_current() = 0;
};

using Doubts = std::map<ObjectName, std::string>;  // the subjects that no session may use, with the reasons

// What the server's sessions learn without asking the cache.
class Bulletin {
 public:
  virtual ~Bulletin() = default;
  virtual void set_shared(const ObjectNames& names) = 0;  // with those that a statement is creating
  virtual void set_local(ObjectNames names) = 0;          // in the shared databases
  virtual void set_roles(ObjectUses roles) = 0;           // each with those that are granted to it
  // `families`: all their shared objects; for triggers, all of the cluster's tables. No retry ends a lasting doubt.
  virtual void set_doubts(unsigned families, const std::string& reason, Doubts passing, Doubts lasting) = 0;
  virtual void touch(const ObjectName& name) = 0;  // the cache has been overwritten
};

// The server's own process and data directory.
class Home {
 public:
  virtual ~Home() = default;
  virtual Bulletin& bulletin() = 0;
  virtual void log(const Failure& failure) = 0;
  virtual bool contain(const std::function<void()>& work) = 0;  // false: it has ended in a fault

  virtual std::string read_file(std::string_view name) const = 0;  // empty if there is none
  virtual std::uint64_t file_time_s(std::string_view name) const = 0;
  virtual Failure write_file(std::string_view name, Bytes content) = 0;  // atomically; without content, it goes
  virtual void keep_replaced(const ObjectName& name, Bytes state) = 0;   // something else takes its name

  virtual std::vector<std::string> shared_databases(const meta::Catalog& catalog) const = 0;
  virtual bool shares_database(const meta::Catalog& catalog, const std::string& name) const = 0;
  virtual void remove_unlisted_folder(const std::string& database) = 0;
};

}  // namespace ndb::objects
