// The C++ API of applications: a connection to a cluster, tables, transactions, batches, scans. Blocking, thread-safe.
//
//   auto cluster = cli::connect_cluster("10.0.0.1:1186");       // admin/connect.h; or Cluster::connect with a Host
//   auto t = (*cluster)->table("accounts");
//   (*cluster)->run([&](Transaction& x) -> Failure {                 // repeated when an error is temporary
//     std::string row;
//     auto found = x.read(*t, {{Value::of_int(7)}}, &row, Lock::exclusive);
//     if (!found) return found.failure();
//     return x.update(*t, {{Value::of_int(7)}}, {{{1, Value::of_int(100)}}});
//   });
//
// Threads: any number of threads may use a Cluster at once; a Transaction, Batch or Scan by one at a time. One of the
// waiting threads drives the connection for all. (So a single thread needs no thread switch: a transaction costs a
// round trip and about 2 us.) This is the only place of the core with a lock. The library's own thread only sends
// heartbeats while nobody waits, and keeps snapshots open.
//
// Values: store/text.h turns texts such as "19.99" or "2026-03-01" into values of a column, and back.
//
// Errors: a Failure says what went wrong and why; is_temporary(error) means that running the whole transaction again
// may help. outcome_unknown means that the transaction may or may not have been committed; Transaction::outcome() asks
// again.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/errors.h"
#include "client/types.h"
#include "store/row.h"

namespace ndb::feed {
struct Batch;
}
namespace ndb::meta {
struct Catalog;
}
namespace ndb::store {
class SortOrder;
}
namespace ndb::wire {
enum class Op : std::uint8_t;
struct SqlUser;
}  // namespace ndb::wire

namespace ndb::client {

class ClientMachine;
class FeedReader;
class SideTable;
class Snapshot;
struct Call;
struct ClientCounts;
struct ClientOptions;
struct DerivedRow;
struct FeedOptions;

using store::Value;
using Values = std::span<const Value>;
using Changes = std::span<const std::pair<std::uint16_t, Value>>;  // column, its new value

enum class Lock : std::uint8_t { none, shared, exclusive };
// What a locking read does about a row that another transaction has locked. `refuse` is NOWAIT: the read fails with
// row_locked, and the transaction goes on. `skip` is SKIP LOCKED: the read does not see the row.
enum class Wait : std::uint8_t { wait, refuse, skip };

// What a transaction sees of others (docs/TRANSACTIONS.md).
enum class Isolation : std::uint8_t {
  read_uncommitted,  // the newest committed rows; a commit may be visible in part
  read_committed,    // each read or scan sees one moment
  repeatable_read,   // all see the same moment; locking reads also lock absent keys and ranges
  serializable,      // every read locks
};

struct TransactionOptions {
  Isolation isolation = Isolation::read_uncommitted;
  // How long a request waits for locks. Then it fails with lock_wait_timeout; a deadlock ends one transaction at once.
  // By default that is 50 s, but at read_uncommitted TransactionDeadlockDetectionTimeout ends the transaction.
  std::optional<Time> lock_wait{};
};

// For an owner that knows more about a transaction's waits than the data nodes do.
struct WaitPolicy {
  // From the next request on, a deadlock ends another transaction if it can. That does not cover the first request,
  // which the library resends.
  bool is_spared = false;
  std::uint16_t lock_weight = 0;  // otherwise its locks count as so many changes; it can only grow
  // It is called at growing intervals while a request has no answer, and may use the cluster, but not the transaction.
  // False ends the wait as Cluster::interrupt_when() describes.
  std::function<bool(Time waited)> keeps_waiting{};
};

// A position in a transaction, to which it can roll back: a savepoint.
struct Mark {
  std::uint64_t number = 0;
};

// A table as it was defined when it was looked up. Cheap to copy. It stays the same table when that is renamed. Rows
// that it writes have the defaults in columns that were added since. After a rebuild that keeps its columns and its
// key, operations by key go on (rebuilt_table.h). Others fail with no_such_table, as after TRUNCATE: look it up again.
class Table {
 public:
  Table() = default;
  TableId id() const { return definition_->id; }
  const std::string& name() const { return definition_->name; }
  const meta::Table& definition() const { return *definition_; }
  const store::RowShape& shape() const { return *shape_; }
  // The number of a column, by its name (case of letters does not matter); -1 = no such column.
  int column(std::string_view name) const { return definition_->column(name); }
  const Table& side() const { return *side_; }  // REQUIRES: definition().side != 0
  // The hidden tables of its unique indexes, in the order of definition().unique: for reading only.
  const std::vector<Table>& unique() const { return unique_; }
  const std::vector<Table>& fulltext() const { return fulltext_; }  // the same for its full-text indexes
  // How its ordered indexes order rows, in the order of definition().ordered (index_range.h).
  const std::vector<std::shared_ptr<const store::SortOrder>>& orders() const { return orders_; }
  bool has_filled_columns() const { return has_filled_columns_; }  // filled_columns.h
  // Whether this client must not do that, because only an SQL server knows all rules of the table.
  bool refuses(wire::Op op) const { return guarded_ && stores_row(op); }
  explicit operator bool() const { return definition_ != nullptr; }

 private:
  friend class Cluster;
  static bool stores_row(wire::Op op);
  std::shared_ptr<const meta::Table> definition_;
  std::shared_ptr<const store::RowShape> shape_;
  std::vector<Table> unique_, fulltext_;
  std::shared_ptr<Table> side_, near_copy_;
  std::vector<std::shared_ptr<const store::SortOrder>> orders_;
  bool has_filled_columns_ = false;
  bool guarded_ = false;
};

namespace detail {
class Core;
struct Answer;
struct Sent;
struct RequestAhead;
struct ReadView;
}  // namespace detail

// Changes of a table with unique indexes also change its index rows (write_plan.h); a value that another row has is
// unique_violation. Such a request is two round trips when old rows have to be read, and fails as a whole.
//
// Operations are collected and sent with the next read(), execute() or commit(). A transaction that is first sent by
// its commit() is one message (one for each 512 KiB), and the library repeats it when an error is temporary.
//
// The first failure ends the transaction: everything is rolled back, later calls fail with txn_aborted. Values and
// images are copied. A Transaction that is destroyed while it is open is rolled back.
//
// While it has a mark, a failure undoes only the call that returns it, with the operations that this call has sent, and
// the transaction stays open(). Three kinds of failure still end it: a temporary one, such as lock_timeout; one of
// commit(); and one of an operation that was collected before the last mark.
//
// handler/scan.h has scans that see a transaction's own writes and lock rows.
class Transaction {
 public:
  Transaction(Transaction&&) noexcept;
  Transaction& operator=(Transaction&&) noexcept;
  ~Transaction();

  // One value for each column, in definition order. A table without a primary key has a hidden one, which a new row
  // leaves out; the images of its rows have it in column definition().hidden_key(). A row may also leave out that
  // key and all dropped columns; its values then have their declared order (meta/declared.h).
  Failure insert(const Table& t, Values row);
  Failure write(const Table& t, Values row);  // insert or replace
  Failure replace(const Table& t, Values row);
  // One value for each column of the primary key, in key order. ON UPDATE columns that `changes` lacks get the time.
  Failure update(const Table& t, Values key, Changes changes);
  Failure remove(const Table& t, Values key);
  // The same with encoded keys and images (store/row.h). A read that is added in this way does not see the index rows
  // and cascades of the operations that are collected with it.
  Failure add(wire::Op op, const Table& t, Bytes key, Bytes payload = {}, std::uint8_t flags = 0);
  // Upserts. True: the row was inserted. False: another one has its primary key or one of its unique values. They
  // execute() what was collected, and are sent at once. insert_or_update() locks that other row and changes it, as
  // given or as `changes_of` says for its image; last_row() is that image then.
  using ChangesOf = std::function<std::vector<std::pair<std::uint16_t, Value>>(Bytes image)>;
  Result<bool> insert_or_ignore(const Table& t, Values row);
  Result<bool> insert_or_update(const Table& t, Values row, Changes changes);
  Result<bool> insert_or_update(const Table& t, Values row, const ChangesOf& changes_of);
  // Gives a row another primary key. Foreign keys treat that as an update.
  Failure move(const Table& t, Bytes old_key, Bytes image);
  // An image for this transaction, with long values and, for a new row, its number (side_table.h).
  Failure encode(const Table& t, Values row, bool is_new, Writer& image);
  // The same for a front end that draws and notes AUTO_INCREMENT numbers itself (numbers.h).
  Failure encode_numbered(const Table& t, Values row, bool is_new, Writer& image);
  Bytes last_row() const { return payload_.view(); }         // of insert() or write(): it has the AUTO_INCREMENT number
  std::vector<DerivedRow> take_cascaded();                   // rows that foreign keys have changed
  CascadeLimit exceeded_limit() const { return exceeded_; }  // by a request with kRowByRow
  void forget_exceeded_limit() { exceeded_ = CascadeLimit::none; }

  // Reads one row at once: true and its image (t.shape().get(image, column)), or false: no such row.
  Result<bool> read(const Table& t, Values key, std::string* image, Lock lock = Lock::none);
  Result<bool> read_key(const Table& t, Bytes key, std::string* image, Lock lock = Lock::none);
  // By the values of a unique index, in its order; none of them null. The index row is locked, too.
  // REQUIRES: a lock is asked for.
  Result<bool> read_unique(const Table& t, std::size_t index, Values values, std::string* image, Lock lock);
  // The same three, with NOWAIT or SKIP LOCKED.
  Result<bool> read(const Table& t, Values key, std::string* image, Lock lock, Wait wait);
  Result<bool> read_key(const Table& t, Bytes key, std::string* image, Lock lock, Wait wait);
  Result<bool> read_unique(const Table& t, std::size_t index, Values values, std::string* image, Lock lock, Wait wait);
  // Locks the rows of a range, or of the whole table, and keeps new ones out; a scan that follows needs no locks, but
  // must turn ScanOptions::uses_directory off. Returns a checksum of these rows.
  // REQUIRES: locks_ranges(), a lock is asked for, and `wait` is not `skip`.
  Result<std::uint64_t> lock_range(const Table& t, const std::optional<RangeOptions>& range, Lock lock, Wait wait);
  // The same. A short range that meets no conflict also brings its committed rows, in no order.
  using RowsOfRange = std::optional<std::vector<std::string>>;
  Result<std::uint64_t> lock_range(const Table& t, const std::optional<RangeOptions>& range, Lock lock, Wait wait,
                                   RowsOfRange* rows);
  // At any level: locks only the rows of a short range, as they are at one moment. Nothing, and no lock: another
  // transaction is in the way, this one has changed one of the rows, or the range is long.
  Result<RowsOfRange> try_lock_rows(const Table& t, const RangeOptions& range, Lock lock);
  // Waits for the transactions that have uncommitted rows in the range, and locks nothing. With Wait::refuse, they give
  // row_locked. REQUIRES for both: a lock wait time.
  Failure await_writers(const Table& t, const std::optional<RangeOptions>& range, Wait wait);
  // How many of the first ranges have no such rows.
  Result<std::size_t> count_ranges_without_writers(const Table& t, std::span<const RangeOptions> ranges);
  // As lock_range() for many ranges in one round trip, without waiting. Nothing: another transaction is in the way of
  // that one, and a part of it may stay locked.
  Result<std::vector<std::optional<std::uint64_t>>> try_lock_ranges(const Table& t,
                                                                    std::span<const RangeOptions> ranges, Lock lock);
  // The same, but it locks nothing from the first conflict on. So the caller may then wait for that range without
  // breaking the order of its locks.
  Result<std::vector<std::optional<std::uint64_t>>> lock_ranges_until_conflict(const Table& t,
                                                                               std::span<const RangeOptions> ranges,
                                                                               Lock lock);
  bool locks_ranges() const { return isolation_ >= Isolation::repeatable_read; }
  std::uint8_t flags_of_lock(Wait wait) const;  // for a locking read that add() gets
  Isolation isolation() const { return isolation_; }
  void set_lock_wait(Time most);
  void set_wait_policy(const WaitPolicy* policy) { wait_policy_ = policy; }  // it must outlive the requests
  // The moment that a read without a lock sees now, under the transaction's own writes; null at read_uncommitted.
  std::shared_ptr<Snapshot> moment();

  // Sends the collected operations. `each` gets the result of every operation in order (a read that finds nothing:
  // no_such_row), and must not use this transaction.
  Failure execute(const std::function<void(Error, Bytes image)>& each = {});
  // The same without waiting, so that the next operations are collected while the nodes work. await() takes the answer,
  // and so does the next call that sends, marks or rolls back. That call passes the results to `each`. If the request
  // has failed, so does the call, and the operations that were collected meanwhile are dropped.
  Failure send_ahead(std::function<void(Error, Bytes image)> each = {});
  Failure await();
  std::size_t collected() const;
  // Off, for a load: the operations that are sent from now on test no foreign keys, and nothing cascades.
  void check_foreign_keys(bool on);

  // Marks; none of these calls sends a message.
  Result<Mark> mark();
  // Undoes all writes since the mark, and forgets later marks. The mark itself and all locks stay.
  Failure roll_back(Mark mark);
  Failure release(Mark mark);  // forgets it and later marks, and keeps the writes
  // Says that no row can refuse the operations that are collected now. They then share their request with those behind
  // the next mark, and are collected again if that request is undone or has left them behind.
  // REQUIRES: the transaction has locked their rows, and they cascade to no others.
  void vouch_for_collected() { vouched_ = collected(); }
  // The rows that the executed operations and their cascades have written: u32 table, u16 bytes and key, each. It only
  // grows, until rollbacks() changes.
  Bytes written() const { return written_.view(); }
  std::uint64_t rollbacks() const { return rollbacks_; }

  Failure commit(bool durable = true);  // false: it returns before the disks have it, so a restart may undo it
  // The same, with the results of the collected operations as in execute(). There are none if the answer was lost.
  Failure commit(bool durable, const std::function<void(Error, Bytes image)>& each);
  // After commit() failed with outcome_unknown: asks again, by the transaction's id, until a deadline of the client.
  // True: it was committed. False: it was not, and never will be. outcome_unknown: no node can tell yet.
  Result<bool> outcome();
  void abort();
  void abort_and_wait();  // until its coordinator has given up its locks
  bool open() const { return !over_; }
  TxnId id() const { return id_; }

 private:
  friend class Cluster;
  explicit Transaction(std::shared_ptr<detail::Core> core);
  Failure change(wire::Op op, const Table& t, Values row);
  Failure encode_with(SideTable side, const Table& t, Values row, bool is_new, Writer& image);
  Failure refuse(Failure f);  // a failure that no node knows of; ends it unless it has a mark
  Failure end_with(Failure f);
  struct Position {  // of a mark
    std::uint64_t number;
    std::uint32_t requests;
    std::size_t collected, written, cascaded;
    std::string joined{};  // operations from before the mark that went with the request after it
  };
  std::vector<Position>::iterator find(Mark mark);
  Failure send_marked(const std::function<void(Error, Bytes)>& each);
  Failure send_joined(const std::function<void(Error, Bytes)>& each);
  void collect_vouched(Bytes operations);
  void note_written(TableId table, Bytes key);
  Result<bool> renumber(const Table& t, Values row, Bytes rival);
  Result<bool> try_insert(const Table& t, Bytes image);
  Result<bool> read_index_row(const Table& t, std::size_t index, Bytes key, wire::Op op, Writer* row_key,
                              Wait wait = Wait::wait);
  void start(ClientMachine& m, std::uint8_t flags, detail::Sent* sent);
  Failure finish(const detail::Answer& a, const detail::Sent& sent, const std::function<void(Error, Bytes)>& each);
  Failure await_or_end();
  Failure collect(wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload, std::uint8_t flags);
  Result<bool> read_in_moment(const Table& t, Bytes key, std::string* image);
  Result<bool> has_written(const Table& t, Bytes key);
  Result<std::vector<std::optional<std::uint64_t>>> try_ranges(const Table& t, std::span<const RangeOptions> ranges,
                                                               Lock lock, std::uint8_t range_flags);
  bool is_watched() const;
  void watch_wait(detail::Answer* answer);
  void stop_waiting(bool may_stop, detail::Answer* answer);
  void collect_again(Bytes operations);
  Failure send(std::uint8_t flags, const std::function<void(Error, Bytes)>& each, std::size_t vouched = 0);
  template <class Ask>
  detail::Answer answer_to(const Ask& ask, bool may_stop);  // ask(machine), then its result

  std::shared_ptr<detail::Core> core_;
  Handle handle_ = kNoHandle;
  bool over_ = false;
  bool writes_ = false;
  Intent intent_ = Intent::write;
  Isolation isolation_ = Isolation::read_uncommitted;
  Time lock_wait_ = kNodesLockWait;
  const WaitPolicy* wait_policy_ = nullptr;
  bool is_retried_ = false;   // by Cluster::run()
  std::uint32_t ranges_ = 0;  // that it has asked for
  std::unique_ptr<detail::ReadView> view_;
  Failure failure_;  // that has ended it
  TxnId id_;
  Writer key_, payload_;
  std::vector<DerivedRow> cascaded_;
  CascadeLimit exceeded_ = CascadeLimit::none;
  std::vector<Position> marks_;
  std::uint64_t last_mark_ = 0, rollbacks_ = 0;
  std::uint32_t requests_ = 0;  // that were sent
  std::size_t vouched_ = 0;
  Writer written_;
  std::vector<std::pair<Table, std::vector<std::uint64_t>>> long_values_;  // written for its rows
  std::vector<std::uint64_t> adopted_;  // of these, those that rows have taken since the last rollback
  std::unique_ptr<detail::RequestAhead> ahead_;
};

// Many small transactions at once: each operation is a transaction. They are sent in groups of 64, with a bounded
// number in flight; finish() sends the rest and waits, so call it before a pause. Operations on the same row take
// effect in the order of their adding. No row stays locked between two calls. Only finish() waits for the disks.
class Batch {
 public:
  Batch(Batch&&) noexcept;
  ~Batch();
  // `number` comes back with the error. An operation that cannot be encoded fails at once.
  void insert(const Table& t, Values row, std::uint64_t number = 0);
  void write(const Table& t, Values row, std::uint64_t number = 0);
  void update(const Table& t, Values key, Changes changes, std::uint64_t number = 0);
  void remove(const Table& t, Values key, std::uint64_t number = 0);
  void add(wire::Op op, const Table& t, Bytes key, Bytes payload, std::uint64_t number = 0);
  void check_foreign_keys(bool on);  // as in Transaction, for the operations that are added from now on
  // Waits for all. The failed ones so far, in the order in which they became known. If `durable`, the others are on
  // disk; those that a restart of the cluster may have undone fail with outcome_unknown.
  struct Failed {
    std::uint64_t number;
    Error error;
  };
  std::vector<Failed> finish(bool durable = true);
  std::uint64_t committed() const;

 private:
  friend class Cluster;
  struct State;
  explicit Batch(std::shared_ptr<detail::Core> core);
  void change(wire::Op op, const Table& t, Values row, std::uint64_t number);
  std::unique_ptr<State> state_;
};

// All rows of a table that pass a filter, in no order. With ScanOptions::range, those of a part of an ordered index, in
// its order. client/reads/snapshot.h and scans.h say when a scan fails with a temporary error.
class Scan {
 public:
  Scan() = default;  // next() fails until another one is moved here
  Scan(Scan&&) noexcept;
  Scan& operator=(Scan&&) noexcept;
  ~Scan();
  // The next row; false: no more. The image is valid until the next call.
  Result<bool> next(Bytes* image);
  bool has_row() const { return at_ < rows_.size(); }  // so next() will not wait
  void keep_going();  // for an owner that is busy between its calls: asks for further rows without waiting
  bool temporary() const { return temporary_; }  // after a failure: scanning again may help

 private:
  friend class Cluster;
  explicit Scan(std::shared_ptr<detail::Core> core) : core_(std::move(core)) {}
  Result<bool> await_batch();
  std::shared_ptr<detail::Core> core_;
  std::shared_ptr<Snapshot> snapshot_;  // if the scan has one of its own
  TableId table_ = 0;
  ScanHandle scan_ = kNoScan;
  std::string rows_;
  std::size_t at_ = 0;
  bool temporary_ = false;
};

// The committed changes of tables, each exactly once, in batches of whole durable epochs (docs/internals/FEED.md). Its
// types are in client/feed_reader.h.
//
//   auto feed = cluster->feed({.after = last_epoch, .tables = {"accounts"}});
//   for (auto batch = feed.next(); batch; batch = feed.next()) ...  // remember (*batch)->epoch to resume there
class Feed {
 public:
  // The next batch, valid until the next call; null: there was none within the timeout. feed_gap: the data nodes have
  // overwritten what comes next.
  Result<const feed::Batch*> next(Time timeout = kNever);
  FeedReader& reader() { return *reader_; }  // its position, the newest durable epoch, why it waits

 private:
  friend class Cluster;
  std::shared_ptr<detail::Core> core_;
  std::shared_ptr<FeedReader> reader_;
};

// It changes when the cluster starts again from its files, which undoes the commits that were not durable.
View last_restart(const meta::Catalog& c);

class Cluster : public std::enable_shared_from_this<Cluster> {
 public:
  // Waits until the catalog is known. unreachable: the sentence says which server did not answer.
  // A slow look-up of the first server's name may add six seconds.
  static Result<std::shared_ptr<Cluster>> connect(ClientOptions options, const MakeHost& make_host,
                                                  Time timeout = 10 * kSecond);
  ~Cluster();

  std::shared_ptr<const meta::Catalog> catalog() const;
  // Asks a data node or a management server for a newer catalog, and waits for the answer, a second at most.
  void refresh();
  bool misses_a_node() const;  // a data node that serves according to catalog() is out of reach
  // The table that has this name now. It calls refresh(), so keep the result.
  Result<Table> table(std::string_view name);
  // The one that has it in catalog(), which may be old; it calls refresh() only if there is none.
  Result<Table> known_table(std::string_view name);
  // The directory that an ordered index of the table has in catalog(), for reading only. Empty: it has none.
  Table directory(const Table& t, std::uint64_t index) const;
  // Waits until the catalog is at this version or a later one: after a change that was made through the management
  // protocol.
  Failure wait_for(Version version, Time timeout = 10 * kSecond);
  // Waits until the data nodes in sync know what this client's catalog knows; not for those that do not answer.
  void wait_for_nodes();
  // Waits until all that any client has committed so far is durable, or undone; catalog() is then new enough to tell
  // (last_restart). It returns at once if the cluster is diskless, or this client may not read all tables.
  Failure wait_for_disks(Time timeout = limits::kClientDeadline);
  // Waits until no restart can undo a commit whose rows this client has read. It costs as much as a durable commit.
  // It fails if the cluster has restarted after the view `since`.
  Failure wait_for_seen_commits(View since, Time timeout = limits::kClientDeadline);
  // After a durable commit: waits until the metadata log has its epoch. A later change of definitions then follows the
  // commit in the change feed.
  Failure wait_for_record(Time timeout);

  // One row, committed: true and its image, or false. Repeated while errors are temporary. `key`: encoded.
  Result<bool> read(const Table& t, Bytes key, std::string* image);
  // The same, but it waits for a commit that has changed the row and is visible elsewhere. So a series of such reads
  // never goes back in time.
  Result<bool> read_settled(const Table& t, Bytes key, std::string* image);
  // The same by the values of a unique index: one read of the index, one of the row; when the row is changed between
  // the two, again under locks.
  Result<bool> read_unique(const Table& t, std::size_t index, Values values, std::string* image);
  // The same in one round trip, and settled. row_changed: another client is changing the row; read it in a snapshot.
  Result<bool> read_unique_settled(const Table& t, std::size_t index, Values values, std::string* image);
  // Many rows in one round trip, each as of its own moment: an image for each encoded key, empty if it has no row.
  Result<std::vector<std::string>> read_keys(const Table& t, std::span<const std::string> keys);
  Transaction begin();
  Transaction begin(const TransactionOptions& options);
  // Runs f and commits durably, unless f has committed; starts again when that failed with a temporary error, until
  // `deadline` has passed. A failure that has ended the transaction is returned even if f does not return it.
  Failure run(const std::function<Failure(Transaction&)>& f, Time deadline = limits::kClientDeadline);
  Failure run(const TransactionOptions& options, const std::function<Failure(Transaction&)>& f,
              Time deadline = limits::kClientDeadline);
  // Begins a read-only transaction that sees one moment of the whole cluster (client/reads/snapshot.h).
  Result<Snapshot> snapshot();
  Snapshot snapshot_on_demand();  // the moment of its first read
  Batch batch();
  // Both read a snapshot of their own, so they see each commit whole. ScanOptions::stable = false does without.
  Result<Scan> scan(const Table& t, ScanOptions options = {});
  Result<std::uint64_t> count(const Table& t, std::string filter = {});  // repeated while errors are temporary
  // The same without a snapshot: each fragment has a moment of its own. For an owner that locks the rows.
  Result<Scan> scan_fragments(const Table& t, ScanOptions options = {});
  Result<std::uint64_t> count_fragments(const Table& t, ScanOptions options = {});
  Feed feed(const FeedOptions& options);  // by default, of the changes that are committed after it returns
  Result<std::string> call(Call call);    // asks one data node (client/links/calls.h)
  // Whether this client's certificate allows it to change and lock the table's rows. Nothing: no data node has told it.
  std::optional<bool> may_write(const Table& t);
  ClientCounts counts() const;
  // For the engine of an SQL server. The client may then write to tables with a meta::Table::server_rule, and leaves it
  // to its owner to repeat a transaction after lock_timeout, since each session has its own patience.
  void act_for_sql_server();
  // The same: read_settled() and Snapshot::read_key() may use so much memory for the rows of quiet tables
  // (client/reads/leased_rows.h). REQUIRES: no other thread uses the connection yet.
  void cache_rows(std::size_t (*bytes)());
  void follow_rebuilds(bool on);  // off: all operations on a Table from before a rebuild fail with no_such_table
  // A thread that has waited a quarter of a second for rows or locks calls this now and then. If it returns true, the
  // call fails with `cancelled`, and its transaction is rolled back. A commit of writes is always awaited. A request
  // with TransactionOptions::lock_wait ends as if that time were over.
  void interrupt_when(bool (*interrupted)());
  // A thread that retries after lock_timeout calls this, and gives up when it has waited so long (client/retry.h).
  void limit_lock_waits(Time (*timeout)());
  void announce_waits(void (*announce)(bool begins));  // a thread calls it before and after each wait
  void name_users(void (*name)(wire::SqlUser&));  // a thread calls it for each transaction and snapshot that it opens
  const ClientOptions& options() const;
  std::size_t serving_nodes() const;  // data nodes in sync that it has a link to
  // In a child of fork(): the connection is its parent's. The child may only destroy it; using it ends the child.
  bool inherited() const;
  Time now() const;    // the host's clock
  void sleep(Time d);  // the connection stays active meanwhile

 private:
  friend class Batch;
  friend class Counter;
  friend class FilledColumns;
  friend class LockWaits;
  friend class Lookups;
  friend class Numbers;
  friend class Retry;
  friend class Scan;
  friend class SideTable;
  friend class Snapshot;
  friend class TableLocker;
  friend class Transaction;
  explicit Cluster(std::shared_ptr<detail::Core> core) : core_(std::move(core)) {}
  Result<bool> read_row(const Table& t, Bytes key, std::string* image, std::uint8_t flags);
  Failure open_table(const meta::Catalog& c, TableId id, Table* t) const;
  TableId nearest_copy(const meta::Catalog& c, const meta::Table& t) const;
  std::shared_ptr<detail::Core> core_;
};

}  // namespace ndb::client
