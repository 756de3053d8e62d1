// What applications have written to the target lately, from its own feed: for --conflicts=last-epoch-wins.
//
// Both directions compare the same two numbers, the times at which the two epochs ended, so they pick the same winner.
#pragma once
#include <deque>
#include <map>
#include <string>

#include "client/feed_reader.h"
#include "client/machine.h"

namespace ndb::follow {

class LocalWrites {
 public:
  // `restored`: up to these epochs, ndb-restore has written these tables.
  LocalWrites(Epoch after, std::map<TableId, Epoch> restored, bool wins_ties)
      : reader_({.after = after == 0 ? client::FeedOptions::kOldest : after, .definitions = true}),
        restored_(std::move(restored)),
        forgotten_(after),
        wins_ties_(wins_ties) {}

  void find_head() { reader_.find_head(); }
  // True: it knows every commit before the last find_head(). Otherwise call it again, as FeedReader::step().
  Result<bool> catch_up(Time now, client::ClientMachine& m);
  void close(client::ClientMachine& m) { reader_.close(m); }
  // Whether a local write beats the source's write of an epoch that ended at this time.
  bool beats(const meta::Table& t, const store::RowShape& shape, Bytes key, std::uint64_t time_ms) const;
  // The source has no more writes before this time.
  void forget(std::uint64_t time_ms);
  std::uint64_t time_ms() const { return time_ms_; }  // of this cluster, at the last catch_up()
  Epoch forgotten() const { return forgotten_; }

 private:
  // A rebuild changes the id of a table, and may change the bytes of its keys. So a row is named by the id of the
  // table's first version, and by its key as text.
  using Row = std::pair<TableId, std::string>;
  TableId first_version(const meta::Table& t) const;

  client::FeedReader reader_;
  const std::map<TableId, Epoch> restored_;
  std::map<TableId, TableId> first_versions_;
  std::map<Row, std::uint64_t> written_;                // row -> time of its last epoch
  std::deque<std::pair<Epoch, std::uint64_t>> epochs_;  // with their times
  Epoch forgotten_;
  std::uint64_t time_ms_ = 0;
  const bool wins_ties_;
};

}  // namespace ndb::follow
