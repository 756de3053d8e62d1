// A client's scans of whole tables (scans.cc) and of ranges of ordered indexes (ranges.cc).
//
// A scan reads each fragment as of the moment at which its cursor opened there. It fails with scan_too_old when the
// node has no more memory for the rows that have changed since, and when it could read nothing for a whole deadline.
//
// A failover, a broken link, a move of rows or a pause of limits::kScanCursorIdle *interrupts* a scan: it goes on at a
// later moment. It still returns no row twice, and misses none that matches all the while. A range that cannot keep
// this promise fails with scan_interrupted.
//
// A scan of a snapshot (snapshots.h) has no cursors at the nodes. It goes on at the same moment, or fails.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/links/calls.h"
#include "client/context.h"
#include "client/links/links.h"
#include "client/types.h"
#include "store/projection.h"
#include "store/sort_order.h"
#include "wire/messages.h"

namespace ndb::client {

enum class ScanState : std::uint8_t { running, finished, failed };

class Scans {
 public:
  Scans(Context& context, Links& links, Calls& calls) : context_(context), links_(links), calls_(calls) {}

  // ---- for the owner of the machine
  ScanHandle open(TableId table, ScanOptions options, std::uint64_t tag = 0);  // kNoScan: too many
  ScanState state(ScanHandle s) const { return scans_[s]->state; }
  Error error(ScanHandle s) const { return scans_[s]->error; }
  // The oldest batch that has arrived: rows, each u32 bytes and image. False: none now. Valid until drop.
  bool batch(ScanHandle s, Bytes* rows, std::uint32_t* count);
  void drop(ScanHandle s);  // done with that batch
  // Rows counted (count_only), rows looked at so far.
  std::uint64_t rows(ScanHandle s) const { return scans_[s]->rows; }
  std::uint64_t scanned(ScanHandle s) const { return scans_[s]->scanned; }  // rows that nodes looked at
  bool was_interrupted(ScanHandle s) const { return scans_[s]->interrupted; }
  // In an SQL server: whether a table lock has refused the running scan since the last call. An owner that asks
  // bounds that wait itself (table_lock_wait.h).
  bool take_refusal(ScanHandle s);
  void close(ScanHandle s);  // at any time

  // ---- for the machine
  bool any_open() const;
  bool wants_flush() const { return !scans_ready_.empty() || !unwanted_.empty(); }
  void flush(Time now, env::Outbox& out);
  void tick(Time now, bool paused, env::Outbox& out);
  void on_scan_batch(Time now, Bytes body);
  void on_range_batch(Time now, Bytes body);
  void link_lost(Time now, env::LinkId link);
  void catalog_changed() { orderings_.clear(); }

 private:
  struct Cursor {  // of a scan, in one fragment
    FragmentId fragment = 0;
    std::uint64_t cursor = 0;   // store::kScanEnd: read to its end
    std::uint32_t request = 0;  // 0 = none in flight
    NodeId node = 0;
    env::LinkId link = 0;
    Time sent_at = 0;  // or when the owner came back from a pause
    WorkerId worker = 0;
    bool held = false;     // the worker at that link may have a cursor for it
    bool begun = false;    // a cursor has answered, and the next batch has to come from the same one
    bool is_long = false;  // its first batch was not its last
  };
  struct Unwanted {  // a cursor at a node that is to be closed
    env::LinkId link;
    WorkerId worker;
    ScanHandle scan;
    FragmentId fragment;
  };
  struct KeySum {  // stands for a set of rows
    std::uint64_t rows = 0, sum = 0;
    bool operator==(const KeySum&) const = default;
  };
  struct Batch {
    Writer bytes;
    std::uint32_t rows = 0;
  };
  struct Past {  // the position of a scan when rows moved
    std::shared_ptr<const Routing> routing;
    std::vector<std::uint64_t> cursor;  // by fragment
  };
  struct Ordering {  // an ordered index, prepared for comparisons of rows
    Ordering(const meta::OrderedIndex& index, store::RowShape s) : shape(std::move(s)), order(index, shape) {}
    store::RowShape shape;
    store::SortOrder order;
    TableId directory = 0;  // of a global index
    store::RowShape directory_shape;
  };
  struct Strand {       // the rows of one fragment, in the order of an index; one for each cursor
    std::string place;  // of the last row that was received; empty = none yet
    std::string rows;   // that wait to be merged: u32 bytes, image
    std::size_t at = 0;
    std::size_t few = 0;      // when so many bytes are left, the next batch is asked for
    std::uint16_t batch = 0;  // rows that were asked for last
    std::string head;         // sort key of the first row that waits
    bool empty() const { return at == rows.size(); }
  };
  struct Scan {
    bool used = false, interrupted = false;
    bool owner_takes_refusals = false;
    ScanHandle handle = 0;
    std::uint32_t requests = 0;  // of all scans that have had this handle
    ScanState state = ScanState::running;
    Error error = Error::ok;
    std::uint16_t attempts = 0;
    std::uint64_t unknown_since = 0;  // catalog_answers + 1 when the table was first missing; 0 = it is known
    TableId table = 0;
    ScanOptions options;
    std::uint64_t tag = 0;
    std::uint64_t rows = 0, scanned = 0;
    Time deadline = 0, next_try = 0, unreached_since = 0;  // 0: nothing is late
    std::shared_ptr<const Moment> moment;                  // of its snapshot
    std::shared_ptr<const Routing> routing;
    std::vector<Cursor> cursors;
    std::vector<Past> past;
    std::shared_ptr<const store::RowShape> shape;  // when there is a past
    std::shared_ptr<const Ordering> ordering;      // of a range: null = its index cannot be used now
    std::string column_bits;                       // of its requests, if it has a
    std::optional<store::Projection> projection;
    std::shared_ptr<const Ordering> located_by;  // the ordering when the range began
    CallId directory_call = 0;
    std::optional<std::vector<std::uint16_t>> buckets;  // of its rows, if the directory has named them
    std::vector<Strand> strands;
    std::vector<std::size_t> heads;  // a heap of those with rows, the next row's first
    std::size_t without_rows = 0;    // strands that hold up the others: what they have next is not known
    std::string merged;              // sort key of the last row that was given to the owner; empty = none
    KeySum given;                    // all such rows
    std::optional<KeySum> reread;    // after an interruption: the rows up to `merged`, until all have come again
    unsigned restarts = 0;           // since the last row was given
    std::deque<Batch> batches;
    std::vector<Batch> spare;
  };

  // --- scans.cc
  void flush_scan(Scan& s, Time now, env::Outbox& out);
  void ask(Scan& s, std::size_t cursor, const Route& route, env::LinkId link, Time now, env::Outbox& out);
  static std::uint32_t next_request(Scan& s);
  static std::uint8_t use_of(const Scan& s, const Cursor& c);
  const std::shared_ptr<const Routing>& routing_for(const Scan& s) const;
  Route route_of(const Scan& s, const Cursor& c) const;
  void forget_dead_nodes(Scan& s);
  static void put_snapshot(const Scan& s, Writer& w);
  const Peer* peer_for(const Scan& s, const Route& route, Time now, env::Outbox& out);
  bool can_continue(const Cursor& c, const Route& route);
  void release(const Scan& s, Cursor& c);
  void close_unwanted(env::Outbox& out);
  void interrupt(Scan& s, Cursor& c);
  void ask_for_batch(const Scan& s, const Cursor& c, const Route& route, env::Outbox& out);
  void choose_columns(Scan& s);
  bool unpack(Scan& s, Bytes* rows);
  void follow_rows(Scan& s);
  static bool given_before(const Scan& s, Bytes image);
  Cursor* answered(std::uint32_t request, Error error, View view, Time now, ScanHandle* scan);
  static void keep_batch(Scan& s, Bytes rows, std::uint32_t count);
  static void scan_failed(Scan& s, Error e);
  void scan_pauses(Scan& s, Time now, Error e);
  // --- scans_groups.cc
  static void put_aggregation(const Scan& s, Writer& w);
  void merge_groups(Scan& s, Bytes groups, std::uint32_t scanned);
  static void restart_groups(Scan& s);
  // --- ranges.cc
  std::shared_ptr<const Ordering> ordering(TableId table, std::uint64_t index);
  void follow_range(Scan& s);
  void restart_range(Scan& s);
  static bool is_new(Scan& s, const Strand& t, Bytes image);
  static void end_rereading(Scan& s);
  static bool wants_rows(const Scan& s, std::size_t strand);
  void ask_for_range(Scan& s, std::size_t strand, const Route& route, env::Outbox& out);
  static void next_head(Scan& s, std::size_t strand);
  static void merge(Scan& s);
  // --- ranges_global.cc
  CallId ask_directory(const Scan& s);
  bool locate(Scan& s);
  void stop_locating(Scan& s);
  void wake_located();

  Context& context_;
  Links& links_;
  Calls& calls_;
  std::map<std::uint64_t, std::shared_ptr<const Ordering>> orderings_;
  std::vector<std::unique_ptr<Scan>> scans_;
  std::vector<ScanHandle> scans_ready_;
  std::vector<ScanHandle> locating_;  // those with a directory_call
  std::vector<Unwanted> unwanted_;
  Writer unpacked_;  // scratch
};

}  // namespace ndb::client
