// What applications have written to the target lately, from its own feed: for --conflicts=last-epoch-wins.
//
// Both directions compare the same two numbers, the times at which the two epochs ended, so they pick the same winner.
#pragma once
#include <deque>
#include <map>
#include <string>

#include "client/cluster.h"
#include "client/feed_reader.h"

namespace ndb::apply {

class LocalWrites {
 public:
  // `restored`: up to these epochs, ndb-restore has written these tables.
  LocalWrites(client::Cluster& cluster, Epoch after, std::map<TableId, Epoch> restored, bool wins_ties)
      : feed_(cluster.feed({.after = after == 0 ? client::FeedOptions::kOldest : after})),
        restored_(std::move(restored)),
        forgotten_(after),
        wins_ties_(wins_ties) {}

  Failure catch_up();  // with every commit so far
  // Whether a local write beats the source's write of an epoch that ended at this time.
  bool beats(const client::Table& table, Bytes key, std::uint64_t time_ms);
  // The source has no more writes before this time.
  void forget(std::uint64_t time_ms);
  std::uint64_t time_ms() const { return time_ms_; }  // of this cluster, at the last catch_up()
  Epoch forgotten() const { return forgotten_; }

 private:
  // A rebuild changes the id of a table, and may change the bytes of its keys. So a row is named by the id of the
  // table's first version, and by its key as text.
  using Row = std::pair<TableId, std::string>;
  TableId first_version(const meta::Table& t);

  client::Feed feed_;
  const std::map<TableId, Epoch> restored_;
  std::map<TableId, TableId> first_versions_;
  std::map<Row, std::uint64_t> written_;                // row -> time of its last epoch
  std::deque<std::pair<Epoch, std::uint64_t>> epochs_;  // with their times
  Epoch forgotten_;
  std::uint64_t time_ms_ = 0;
  const bool wins_ties_;
};

}  // namespace ndb::apply
