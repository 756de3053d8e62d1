// Reads the committed changes out of one worker's redo log, from one epoch mark to the next (docs/internals/FEED.md).
// It does no input or output: its owner fetches what wanted() names and passes it to on_bytes().
//
// It first finds its place with a binary search over the epochs in the heads of blocks.
// Memory: the changes between two marks, and about two reads. With a SpillSpace, the changes go there.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "feed/changes.h"
#include "feed/slicer.h"
#include "meta/history.h"
#include "store/record.h"
#include "store/redo.h"
#include "wire/messages.h"

namespace ndb::feed {

class RedoCursor {
 public:
  // Reads the epochs after this one.
  explicit RedoCursor(Epoch after, SpillSpace* space = nullptr) : through_(after), space_(space), overflow_(space) {}

  struct Read {
    std::uint64_t position = 0;
    std::uint32_t bytes = 0;
  };
  std::optional<Read> wanted() const;  // nothing: it has enough for the moment
  void on_bytes(std::uint64_t position, const wire::RedoExtent& extent, Bytes bytes);

  // Goes on to the next mark of a durable epoch, if it has the bytes. REQUIRES: take(through()) was called.
  void advance(Epoch durable, const meta::History& history);
  Epoch through() const { return through_; }          // it has all changes up to this epoch
  std::uint64_t time_ms() const { return time_ms_; }  // when that epoch ended
  // Appends the entries (feed/changes.h) of epochs up to this one, in the order of the log.
  void take(Epoch upto, Writer* entries);
  void take(Epoch upto, Slicer* entries);  // instead, if it has a SpillSpace

  // Not 0: this log lacks changes of the next epoch. It may have those after the epoch that is returned.
  Epoch gap() const { return gap_; }
  bool at_end() const { return stage_ == Stage::reading && fetch_at_ >= extent_.end; }

 private:
  enum class Stage : std::uint8_t { extent, searching, aligning, reading };
  void search();
  void align(Bytes bytes);
  bool open_block();
  void on_record(const store::RedoEntry& e);
  void on_piece(FragmentRef fragment, Bytes body);
  void on_state(const store::RedoEntry& e);
  Spool spooled(Bytes changes) const;
  void add_entry(const EntryHead& head, Bytes changes);
  void add_entries(const EntryHead& head, const Spool& changes);
  void on_mark(Epoch epoch, const store::EpochMark& mark);
  void start_over(std::uint64_t margin);
  void lacks(Epoch upto) { gap_ = std::max(upto, through_ + 1); }

  Epoch through_;
  SpillSpace* space_;
  std::uint64_t time_ms_ = 0;
  Epoch gap_ = 0;
  Stage stage_ = Stage::extent;
  wire::RedoExtent extent_{};
  std::uint64_t low_ = 0, high_ = 0;  // of the search
  std::uint64_t margin_ = 0;          // reading begins so far before the place that the search finds
  bool may_go_back_ = false;          // this life of the log began before the first block that was read

  std::uint64_t fetch_at_ = 0;  // the position after buffer_
  std::string buffer_;
  std::size_t at_ = 0, block_end_ = 0;  // in buffer_

  std::map<std::pair<TxnId, FragmentRef>, Spool> prepared_;
  std::map<FragmentRef, Spool> pieces_;
  Epoch unprepared_ = UINT64_MAX;  // the first epoch with a commit whose `prepare` record or pieces were not seen
  Spool overflow_;                 // records of the entries before these:
  Writer entries_, later_;
};

}  // namespace ndb::feed
