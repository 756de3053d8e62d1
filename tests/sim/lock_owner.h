// A client that locks one table after the other and reads it twice. Under TableLockMode::alter it then fills a copy,
// and has the table exchanged for it, as an SQL server does. It does not look whether it still has its lock.
// Instead of a copy, it may rewrite the table in place: one transaction writes an interim row, and another removes it.
// The table may also be the companion of an empty table, as in EXCHANGE PARTITION.
//
// Laws: the two readings agree if the lock has lasted; the answer to an exchange says what has become of the table.
#pragma once
#include <optional>

#include "client/lock_request.h"
#include "cluster_run.h"

namespace ndb::simtest {

// All rows of a table.
class TableScan {
 public:
  client::ScanState step(client::ClientMachine& m, TableId table);  // after its end, the next call begins anew
  void lost() { scan_ = client::kNoScan; }
  std::set<std::string> rows;

 private:
  client::ScanHandle scan_ = client::kNoScan;
};

// Null while no running process has the last entry that was applied.
std::shared_ptr<const meta::Catalog> current_catalog(ClusterRun& run);
bool surely_holds(ClusterRun& run, meta::TableLockId id);

class LockOwner : public sim::Actor {
 public:
  LockOwner(ClusterRun& run, std::uint64_t seed) : run_(run), prng_(seed) {}

  bool busy() const { return stage_ != Stage::idle; }
  std::uint64_t exchanges() const { return exchanges_; }  // that were acknowledged
  void keep_lock(bool keeps) { keeps_lock_ = keeps; }     // it stays between its two readings
  meta::TableLockId kept_lock() const { return keeps_lock_ && stage_ == Stage::holding ? id_ : 0; }

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override;
  void lost() override;

 protected:
  virtual std::optional<meta::LockedTable> choose(const meta::Catalog& c) = 0;
  virtual meta::Table redefine(const meta::Table& old) = 0;
  virtual std::string convert(const meta::Table& old, const meta::Table& copy, Bytes image) = 0;
  virtual bool chooses_rewrite() { return false; }
  virtual bool chooses_global_lock() { return false; }  // in place of a read lock
  virtual std::string choose_partner() { return {}; }   // that empty table; empty = none
  virtual std::string interim_row(const meta::Table&) { return {}; }
  virtual void has_rewritten() {}  // under a lock that has lasted
  virtual void granted(meta::TableLockId) {}
  virtual void has_read(const meta::Table&, const std::set<std::string>& /*rows*/) {}  // under a lock that has lasted

  ClusterRun& run_;
  Prng prng_;

 private:
  enum class Stage : std::uint8_t {
    idle,
    locking,
    finding_table,
    reading,
    holding,
    reading_again,
    writing_interim_row,
    removing_interim_row,
    creating_copy,
    finding_copy,
    filling_copy,
    copying_partner,
    exchanging,
    unlocking
  };
  void enter(Stage stage, Time until = kNever);
  void advance(client::ClientMachine& m);
  void lock(client::ClientMachine& m);
  void await_lock(client::ClientMachine& m);
  void find_table(client::ClientMachine& m);
  void read(client::ClientMachine& m);
  void rewrite(client::ClientMachine& m, wire::Op op);
  void create_copy();
  void find_copy(client::ClientMachine& m);
  void fill_copy(client::ClientMachine& m);
  void copy_partner(client::ClientMachine& m);
  void exchange();
  void unlock();
  void order(std::string command, text::Keys keys, const meta::Table& t, std::function<void(Error)> check);
  Time within_ms(std::uint64_t most) { return now_ + static_cast<Time>(prng_.below(most)) * kMillisecond; }

  Stage stage_ = Stage::idle;
  Time now_ = 0, until_ = 0, next_refresh_ = 0;
  meta::TableLockId id_ = 0;
  meta::LockedTable locked_;
  std::optional<client::LockRequest> request_;
  meta::Tables::Pointer table_, copy_;
  meta::Table result_;
  TableScan scan_;
  std::set<std::string> rows_;   // that the copy still lacks
  std::optional<Error> answer_;  // to the last order or write
  std::string interim_row_, partner_;
  bool keeps_lock_ = false, rewrites_ = false;
  std::uint64_t exchanges_ = 0;
};

}  // namespace ndb::simtest
