// What the log needs of the server that it runs in. mariadb/binlog and the simulator implement it.
#pragma once
#include <functional>

#include "base/fields.h"
#include "binlog/gate.h"
#include "binlog/logged_objects.h"
#include "client/feed_reader.h"
#include "feed/net_changes.h"
#include "feed/value_parts.h"

namespace ndb::binlog {

// The number in a GTID: epoch * kPlaces + place. An epoch's statements and the rows of its copies count from 0, and its
// other rows have the last place.
using Sequence = std::uint64_t;
inline constexpr Sequence kPlaces = 1 << 16;

// Of events, under one GTID.
struct Group {
  Sequence sequence = 0;
  std::uint64_t time_ms = 0;  // 0 = now
};

// Epochs without changes leave no trace in the log, so this tells a restarted server that it need not read them again.
// The cluster may have forgotten them.
struct Bookmark {
  std::uint64_t cluster = 0;
  Sequence sequence = 0;  // a log that ends with this GTID
  Epoch epoch = 0;        // ... is complete up to here
  NDB_FIELDS(cluster, sequence, epoch)
};

// A crash may cost it its last groups, but never a part of one. Each new group has a higher number than the last.
// feed_gap: the server cannot express a change.
class Output {
 public:
  virtual ~Output() = default;
  virtual Sequence last_sequence() const = 0;  // 0: it has nothing of this cluster
  virtual Failure write(const Group& group, const Statement& statement) = 0;
  virtual Failure write_incident(const Group& group, const std::string& reason) = 0;  // discards uncommitted rows
  // Takes the changes with the table and the epoch of the first one, as rows of `table`.
  virtual Failure add_rows(const Group& group, const meta::Tables::Pointer& table, feed::NetChanges& changes) = 0;
  virtual Failure commit(const Group& group) = 0;  // nothing, if no row was added
  virtual Bookmark read_bookmark() = 0;            // empty if it is missing or damaged
  virtual Failure write_bookmark(const Bookmark& bookmark) = 0;
};

class Input {
 public:
  virtual ~Input() = default;
  virtual client::FeedReader& open_feed(const client::FeedOptions& options) = 0;  // in place of the last one
  virtual Result<const feed::Batch*> next_slice() = 0;                            // null: none comes soon
  virtual bool holds_objects(const meta::Table& t) = 0;
  virtual Failure add_object(const feed::NetChange& row, ObjectChanges* objects) = 0;  // of such a table
};

struct Host {
  std::uint64_t cluster;
  Input& input;
  Output& output;
  Dialect& dialect;
  feed::SpillSpace& space;
  feed::ValueParts& parts;                                           // gets the long values of the rows to write
  std::function<void(const std::function<void(Gate&)>&)> with_gate;  // while no session uses it
};

}  // namespace ndb::binlog
