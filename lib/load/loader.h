// Sends rows into one table as fast as one thread can. Rows are grouped by fragment; each full group is one
// transaction, so most need one message and one stream record.
//
// The result equals inserting the rows one after the other: rows that share a primary key or a unique value take turns
// (load/turns.h), so the first one wins despite concurrency and retries.
//
// A row that breaks a rule, such as a unique index, fails its whole group, whose rows are then sent one by one. So a
// row that fails does not affect other rows; an error that is not about a row ends the import. Rows that met a
// temporary error are sent again until there has been no progress for `patience`. A row that is refused because of an
// existing row, or whose transaction was committed while the connection broke, is compared with the row that now has
// its key. So an interrupted import continues when it is repeated.
//
// Open transactions take more DataMemory than their rows will. So a lack of it narrows the window of transactions in
// flight, and ends the import only if the transaction was alone.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "client/cluster.h"
#include "client/host.h"
#include "client/machine.h"
#include "load/turns.h"
#include "os/loop.h"
#include "store/row.h"

namespace ndb::loading {

struct LoadOptions {
  bool replace = false;    // a row that exists is replaced
  bool durable = false;    // each transaction waits for the disks
  bool syncs = false;      // the owner will call sync()
  bool unchecked = false;  // client::Intent::unchecked
  bool without_foreign_keys = false;
  bool restores = false;          // client::Intent::restore
  bool only_compares = false;     // nothing is written: a row is `there`, or else a `conflict`
  std::uint64_t batch_rows = 32;  // in a transaction
  std::uint64_t inflight = 64;    // transactions
  Time patience = 600 * kSecond;  // without any progress; 0 = for ever
};

// Where a row comes from, for messages.
struct Origin {
  const std::string* file = nullptr;  // REQUIRES: it outlives the loader
  std::uint64_t line = 0;
  Bytes raw;
  bool numbered = false;  // set by the loader: its key is a new number, so it replaces no row
};

enum class LoadResult : std::uint8_t {
  loaded,
  there,     // the same row was in the table already
  conflict,  // another row with its primary key is
  refused,
};

class Loader {
 public:
  // What became of a row, and why when it was refused. A failure ends the import.
  using Hear = std::function<Failure(const Origin& row, LoadResult load_result, Error error)>;
  Loader(client::ClientOptions client, LoadOptions o, Hear hear);

  Failure open_table(const std::string& name);
  const std::shared_ptr<const meta::Table>& table() const { return table_; }
  std::uint64_t cluster_id() const { return machine_.catalog()->cluster_id; }
  const store::RowShape& shape() const { return shape_; }

  // Writes long values and draws numbers. A row that exists keeps equal long values, so that it compares as equal.
  Failure encode(client::Values row, Writer& image);
  const Failure& encoding_failure() const { return encoding_failure_; }  // of the cluster, not of the row
  Failure add(Origin origin, Bytes image);
  Failure flush();          // sends groups that are not full, too
  Failure pump(bool wait);  // handles results and retries; `wait`: blocks until a result arrives
  Failure finish();  // until the outcome of all rows is known; without `syncs`, fails if a restart may have undone some
  // Waits until no restart can undo the rows that were loaded or found. It fails if one may have undone some.
  // REQUIRES: LoadOptions::syncs. `patience`: 0 = for ever.
  Failure sync(Time patience);
  // After a failure: waits at most this long for the results of rows in flight.
  void await_replies(Time at_most);
  bool idle() const { return in_flight_ == 0 && again_.empty() && freed_.empty(); }
  bool may_have_written() const { return has_written_ || in_flight_ > 0; }
  Result<std::uint64_t> count_rows();  // of the table
  // Why there has been no progress for a second or more; ok: there has been some.
  Failure obstacle() const;
  std::function<void()> tick;  // called now and then while rows are in flight

 private:
  using Keys = std::span<const std::uint64_t>;  // for which a row takes turns; the first is the hash of its primary key
  struct Row {
    const std::string* file;
    std::uint64_t line;
    std::uint32_t key, image, raw, end;  // offsets in Group::bytes: key, image, raw text, end
    std::uint32_t keys, key_count;       // in Group::keys
    bool numbered;
    Error compare = Error::ok;  // not ok: why the row in the table is read and compared with this one
  };
  struct Group {
    std::vector<Row> rows;
    std::string bytes;
    std::vector<std::uint64_t> keys;
    std::uint32_t attempts = 0;
    std::uint64_t window = 0;    // when it was sent last
    Error obstacle = Error::ok;  // the temporary error that it met last
    Time not_before = 0;         // to be sent again
    void clear() {
      rows.clear();
      bytes.clear();
      keys.clear();
      attempts = 0;
      obstacle = Error::ok;
      not_before = 0;
    }
    Keys keys_of(const Row& r) const { return Keys(keys).subspan(r.keys, r.key_count); }
    Bytes key(const Row& r) const { return Bytes(bytes).substr(r.key, r.image - r.key); }
    Bytes image(const Row& r) const { return Bytes(bytes).substr(r.image, r.raw - r.image); }
    Bytes raw(const Row& r) const { return Bytes(bytes).substr(r.raw, r.end - r.raw); }
  };
  using GroupPtr = std::unique_ptr<Group>;

  Failure open_blocking();
  Failure store_epoch(NodeId node);
  void gather_keys(std::uint64_t hash, Bytes image);
  void append(Group& g, const Origin& origin, Keys keys, Bytes key, Bytes image);
  Failure join(const Origin& origin, Keys keys, Bytes key, Bytes image);
  Failure join_freed();
  GroupPtr spare();
  GroupPtr& group_for(std::uint64_t hash);
  Failure send_new(GroupPtr g);
  void send(GroupPtr g);
  void send_again();
  void step(bool wait);
  Failure take_results(bool wait);
  Failure judge(Group& g, const client::RequestResult& r, std::vector<Row>* again);
  void split(const Group& g);
  bool decide(Group& g, Row& row, Error* e, Bytes image, LoadResult* load_result);
  Failure tell(const Group& g, const Row& row, LoadResult load_result, Error e);

  LoadOptions o_;
  Hear hear_;
  client::ClientMachine machine_;
  std::unique_ptr<client::Host> host_;
  std::shared_ptr<const meta::Table> table_;
  store::RowShape shape_;
  std::optional<client::Rules> rules_;
  const client::TableRules* indexed_ = nullptr;  // null: no unique indexes
  std::shared_ptr<client::Cluster> cluster_;     // for the side table, if there is one
  client::Table opened_;
  Failure encoding_failure_;
  bool has_written_ = false;
  bool key_numbered_ = false;  // of the row that was encoded last
  Turns turns_;
  std::vector<std::uint64_t> keys_;  // gather_keys()
  client::Derivation derived_;       // the same
  std::vector<GroupPtr> open_;       // by fragment: being filled
  std::vector<GroupPtr> flying_;     // by handle
  std::vector<GroupPtr> spares_;
  std::deque<GroupPtr> again_;                     // to be sent again
  std::unordered_map<Turns::Row, GroupPtr> held_;  // rows that wait for their turn
  Turns::Row next_held_ = 0;
  std::vector<Turns::Row> freed_;  // of them: it has come
  std::size_t in_flight_ = 0;
  std::uint64_t window_ = o_.inflight;  // the most that may be in flight now
  std::uint64_t added_ = 0;
  std::optional<View> restart_;  // last_restart() at the first commit
  Time progress_ = 0;            // when the outcome of a row was last learnt, or the first was sent
};

}  // namespace ndb::loading
