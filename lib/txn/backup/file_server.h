// Serves pieces of this worker's files to clients: the redo log to change feeds (docs/internals/FEED.md), and parts of
// backups. It keeps no redo for a reader, so no reader can hold up a writer. It also stores the copies of other nodes'
// parts that an operator's tool sends.
#pragma once
#include <deque>
#include <map>

#include "txn/backup/backup_writer.h"
#include "txn/backup/password_tables.h"
#include "txn/commit/clients.h"
#include "txn/context.h"
#include "txn/commit/dropped_indexes.h"
#include "txn/redo/persistence.h"

namespace ndb::txn {

class FileServer {
 public:
  FileServer(Context& context, Clients& clients, const Persistence& persistence, const BackupWriter& backup,
             const DroppedIndexes& dropped)
      : context_(context), clients_(clients), persistence_(persistence), backup_(backup), dropped_(dropped) {}

  void on_call(const wire::Message& m, env::LinkId link);  // feed_state, redo_read, backup_read, journal_read
  void on_copy(const wire::Message& m, env::LinkId link);  // backup_write
  void on_disk();
  void client_down(env::LinkId link);
  // Of the slowest feed that has asked this worker within the last minute; 0 = there is none.
  std::uint64_t feed_lag_ms() const;
  Epoch feed_position() const;  // of the same; UINT64_MAX = there is none

  // Tags of its reads have this bit, besides those of DiskTags.
  static constexpr std::uint64_t kTag = std::uint64_t{1} << 61;

 private:
  struct Call {
    env::LinkId link = 0;  // 0 = the client is gone
    std::uint32_t request = 0;
    bool redo = false;
    std::uint64_t position = 0, bytes = 0;
    feed::PartName part{};
    store::RedoFile from = store::RedoFile::none;
    bool is_redacted = false;
    std::string gathered{};  // of a redacted read: the bytes before `position`
    std::string piece{};     // of a copy; empty: the call reads
    bool is_last = false;
  };
  void tell_state(const Call& call, Reader& r);
  void tell_journal(const Call& call, Reader& r);
  void enqueue(Call call);
  void next_read();
  bool begin_read(Call& call);  // false: it is answered
  Failure check_copy(const Call& call) const;
  void reply_redo(const Call& call, Bytes bytes);
  void gather(Call call, Bytes bytes);
  template <class Head>
  void reply(const Call& call, const Head& head, Bytes bytes, Error error = Error::ok);
  void refuse(const Call& call, const Failure& failure);

  Context& context_;
  Clients& clients_;
  const Persistence& persistence_;
  const BackupWriter& backup_;
  const DroppedIndexes& dropped_;
  std::deque<Call> reads_;  // the first one is under way
  struct Feed {
    Time heard;
    std::uint64_t time_ms;  // of its last epoch
    Epoch position;         // that epoch
  };
  std::map<env::LinkId, Feed> feeds_;
  PasswordTables password_tables_;
};

}  // namespace ndb::txn
