// What the workloads on whole clusters have in common: a world with a cluster, a table of ids and values, clients, and
// the two phases.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "replica_changer.h"
#include "sim/cluster.h"
#include "store/row.h"
#include "workload.h"

namespace ndb::simtest {

inline constexpr Time kStartLimit = 30 * kSecond;     // without faults
inline constexpr Time kRecoveryLimit = 60 * kSecond;  // after calm
inline constexpr Time kClientLimit = 8 * kSecond;     // deadline of a transaction

// A table (id ubigint primary key, value ubigint, data varbinary(8000)), all not null; or with a unique index on the
// value, which may be null there: 0. Some seeds add a column `name` with a collation to the key. Each use of a row then
// spells its name in another way, and some names are as long as a key can be.
class TestTable {
 public:
  // Waits until the catalog has it; fails the world when it has not after some seconds.
  static std::string definition(const std::string& name, bool unique = false);
  static std::string definition_with_names(const std::string& name, bool unique, Prng& prng);
  bool find(const meta::Catalog& c, const std::string& name);
  TableId id() const { return id_; }
  bool has_names() const { return shape_.columns() > kName && shape_.column(kName).in_key; }
  std::string name(std::uint64_t id) const;  // REQUIRES: has_names()
  std::string key(std::uint64_t id) const;
  std::uint64_t hash(Bytes key) const { return shape_.hash(key); }
  std::string image(std::uint64_t id, std::uint64_t value, Bytes data = {}) const;
  std::uint64_t id_of(Bytes image) const { return shape_.get(image, 0).u; }
  std::uint64_t value_of(Bytes image) const { return shape_.get(image, 1).u; }
  std::string data_of(Bytes image) const { return std::string(shape_.get(image, 2).bytes); }
  std::string patch(std::uint64_t value) const;  // of an update
  // Adds an operation on this row.
  void add(client::ClientMachine& m, client::Handle h, wire::Op op, std::uint64_t id) const;
  void put(client::ClientMachine& m, client::Handle h, wire::Op op, std::uint64_t id, std::uint64_t value,
           Bytes data = {}) const;
  static constexpr std::uint16_t kName = 3;
  static constexpr std::uint64_t kCustomers = 24;  // a name without a collation is that of the id's remainder

 private:
  mutable Prng spelling_{1};
  TableId id_ = 0;
  store::RowShape shape_;
};

struct ClusterRun {
  sim::World world;
  Prng prng;
  sim::Cluster cluster;
  TestTable table;
  std::unique_ptr<sim::Nemesis> nemesis;
  ReplicaChanger changer{world, cluster};  // works during the faults, if the seed draws it
  bool quiet = false;                      // actors begin nothing any more
  bool redefines_table = false;            // so nobody else may
  bool orders_value = false;               // the table begins with an ordered index on it
  bool indexes_value = false;              // so that column stays in memory

  explicit ClusterRun(std::uint64_t seed);  // draws settings
  ClusterRun(std::uint64_t seed, const sim::ClusterSettings& settings);
  // Starts the cluster and makes table `t`, with a unique index when asked for. False: the world has failed.
  bool begin(bool unique = false);
  // Gives an order and waits for its answer. Without one the world has failed, and the reply is not ok().
  text::Answer ask(sim::Order o);
  text::Answer ask(std::string command, std::vector<std::pair<std::string, std::string>> keys, std::string bulk = {});
  bool create_table(const std::string& name, bool unique = false);
  // Phase one, then phase two: faults for `lasts`, then calm, clients finish (idle() says when), the cluster is whole.
  void faults(Time lasts, const sim::NemesisOptions& options);
  void faults(Time lasts) { faults(lasts, cluster.nemesis_options()); }
  void calm(const std::function<bool()>& idle);
  // From now on, while it is not quiet, running processes are told again and again that leases are to be longer, or
  // shorter.
  void change_leases(std::uint64_t seed);
  // All rows by a scan of a fresh client, in the quiet. Fails the world when it cannot be had or finds a key twice.
  std::map<std::uint64_t, std::string> scan_all() { return scan_all(table); }
  std::map<std::uint64_t, std::string> scan_all(const TestTable& t);
  Verdict verdict(const std::string& note);

 private:
  void damage_data_files();
};

// Draws the length of phase one.
Time draw_length(Prng& prng);

// The definition, as JSON, of a table whose name begins with that of this database.
inline std::string in_database(const std::string& database, const std::string& definition) {
  return "{\"database\":\"" + database + "\", " + definition.substr(1);
}

}  // namespace ndb::simtest
