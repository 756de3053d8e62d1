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

// Objects that may be outdated on this server.
struct Doubt {
  unsigned families = 0;  // all their shared objects; for triggers, all of the cluster's tables
  ObjectNames objects{};
  std::string reason{};

  bool any() const { return families != 0 || !objects.empty(); }
  bool covers(const ObjectName& subject, bool is_shared) const {
    const bool is_of_cluster = is_shared || subject.family() == kTriggers;
    return objects.contains(subject) || (is_of_cluster && (families & subject.family()) != 0);
  }
};

enum class TouchCause : std::uint8_t { pulled, undone, pushed };

// What the server's sessions learn without asking the sharer.
class Bulletin {
 public:
  virtual ~Bulletin() = default;
  struct Names {
    ObjectNames shared, tied;
    ObjectNames expected;  // a statement is creating them, and the cluster may have them or a later namesake
    bool may_be_shared(const ObjectName& name) const { return shared.contains(name) || expected.contains(name); }
    bool operator==(const Names&) const = default;
  };
  virtual void set_names(const Names& names) = 0;
  virtual void set_roles(ObjectUses roles) = 0;               // each with those that are granted to it
  virtual void set_doubts(Doubt passing, Doubt lasting) = 0;  // no retry ends the second
  virtual void touch(const ObjectName& name, TouchCause cause, std::uint64_t statement) = 0;
};

// The server's own process and data directory.
class Home {
 public:
  virtual ~Home() = default;
  virtual Bulletin& bulletin() = 0;
  virtual bool has_started() const = 0;  // init_file has ended
  virtual void log(const Failure& failure) = 0;
  virtual bool contain(const std::function<void()>& work) = 0;  // false: it has ended in a fault

  virtual std::string read_file(std::string_view name) const = 0;  // empty if there is none
  virtual std::uint64_t file_time_s(std::string_view name) const = 0;
  virtual Failure write_file(std::string_view name, Bytes content) = 0;        // atomically
  virtual std::string file_with(const ObjectName& view_or_trigger) const = 0;  // its content
  virtual void keep_replaced(const ObjectName& name, Bytes state) = 0;         // the cluster's object takes its name

  // For the time before the first contact. It has the databases that the server remembers, and no table.
  virtual std::shared_ptr<const meta::Catalog> remembered_catalog() const = 0;
  virtual std::vector<std::string> shared_databases(const meta::Catalog& catalog) const = 0;
  virtual bool shares_database(const meta::Catalog& catalog, const std::string& name) const = 0;
  virtual bool shares_table(const meta::Catalog& catalog, const ObjectName& table) const = 0;
  virtual void remove_unlisted_folder(const std::string& database) = 0;
};

}  // namespace ndb::objects
