#include "txn/backup/file_server.h"

#include "base/probe.h"
#include "base/text.h"
#include "feed/redo_redaction.h"

namespace ndb::txn {

namespace {
constexpr Time kSilentFeedCounts = 60 * kSecond;  // a reader may be blocked by its output
constexpr Time kLeftFeedCounts = 2 * kSecond;     // until the node that it has turned to reports it
}  // namespace

template <class Head>
void FileServer::reply(const Call& call, const Head& head, Bytes bytes, Error error) {
  if (call.link == 0) return;
  Writer& w = context_.writer(call.link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(call.request);
  w.put(error);
  if (error == Error::ok) w.put(head);
  w.raw(bytes);
  wire::end_message(w, at);
}

void FileServer::refuse(const Call& call, const Failure& failure) { reply(call, 0, failure.text, failure.error); }

void FileServer::on_call(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr) return;
  const auto type = static_cast<wire::Type>(m.type);
  Reader r(m.body);
  Call call{.link = link, .request = r.u32(), .redo = type == wire::Type::redo_read};
  if (!clients_.allows(*client, right_for(type), 0))
    return refuse(call, {Error::no_read_right, client->restricted->lacks(right_for(type)) + " on all tables"});
  const bool lacks_passwords = client->restricted && client->restricted->lacks_passwords;
  call.is_redacted = call.redo && lacks_passwords;
  if (type == wire::Type::backup_read && lacks_passwords) {
    if (const meta::Table* accounts = context_.catalog->table("mysql.ndb_accounts"))
      return refuse(call,
                    {Error::no_read_right, client->restricted->lacks(env::Right::read) + " on " + accounts->name});
  }
  const NodeId single = context_.catalog->single_user;
  const bool reads_tables = type != wire::Type::backup_read;
  if (single != 0 && client->api_node != single && reads_tables) return refuse(call, {Error::single_user, {}});
  if (type == wire::Type::feed_state) return tell_state(call, r);
  if (type == wire::Type::journal_read) return tell_journal(call, r);
  call.position = r.u64();
  call.bytes = std::min(r.u32(), limits::kFileReadBytes);
  if (!call.redo) {
    call.part.backup = r.u64();
    call.part.worker = r.u8();
    call.part.node = r.left() > 0 ? r.u16() : context_.node;
  }
  const std::uint8_t reader_level = call.redo ? r.u8() : meta::kNewestLevel;
  if (r.bad()) return refuse(call, {Error::bad_message, {}});
  // An older reader would pass over the records that it does not know.
  if (const std::uint8_t level = context_.catalog->feature_level; reader_level < level)
    return refuse(call,
                  {Error::no_feed, fmt::format("this program is too old for feature level {}; upgrade it", level)});
  enqueue(std::move(call));
}

void FileServer::on_copy(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr) return;
  Reader r(m.body);
  Call call{.link = link, .request = r.u32()};
  if (constexpr env::Right right = right_for(wire::Type::backup_write); !clients_.allows(*client, right, 0))
    return refuse(call, {Error::not_authorised, client->restricted->lacks(right)});
  call.position = r.u64();
  call.part.backup = r.u64();
  call.part.worker = r.u8();
  call.part.node = r.u16();
  call.is_last = r.u8() != 0;
  if (r.bad() || r.left() == 0 || r.left() > limits::kFileReadBytes) return refuse(call, {Error::bad_message, {}});
  call.piece = r.raw(r.left());
  enqueue(std::move(call));
}

// The worker that writes a copy is the one that removes it, so no piece can follow the removal.
Failure FileServer::check_copy(const Call& call) const {
  const meta::Catalog& c = *context_.catalog;
  if (c.feature_level < meta::kLevelWithCopiedParts) return {Error::illegal_change, "copies need feature level 13"};
  const meta::Backup& b = c.backup_jobs.at(call.part.backup);
  if (b.running()) return {Error::not_ready, {}};  // as far as this worker knows
  if (b.state != meta::BackupState::done) return {Error::no_such_backup, fmt::format("backup {} is gone", b.id)};
  const meta::Node* self = c.node(context_.node);
  const bool is_its_share = self != nullptr && call.part.worker % self->workers == context_.worker;
  const bool is_a_part = b.writers.contains(call.part.node) && call.part.worker < limits::kWorkersMax;
  const bool fits = call.position <= b.bytes && call.piece.size() <= b.bytes - call.position;
  if (is_its_share && is_a_part && fits && b.options.directory.empty()) return {};
  return {Error::bad_message, fmt::format("this is no piece of backup {}", b.id)};
}

void FileServer::enqueue(Call call) {
  if (reads_.size() >= limits::kFileReadsMax) return refuse(call, {Error::too_many_open, {}});
  reads_.push_back(std::move(call));
  if (reads_.size() == 1) next_read();
}

void FileServer::tell_state(const Call& call, Reader& r) {
  const Epoch wanted = r.u64();
  if (const auto known = feeds_.find(call.link); known != feeds_.end())
    known->second.heard = std::min(known->second.heard, context_.now - kSilentFeedCounts + kLeftFeedCounts);
  const meta::Catalog& c = *context_.catalog;
  if (!context_.in_sync(context_.node) || !context_.serving()) return refuse(call, {Error::not_ready, {}});
  if (!persistence_.has_disk()) return refuse(call, {Error::no_feed, "a diskless cluster has no change feed"});
  clients_.want_durable(std::min(wanted, std::max(context_.epoch, c.durable_epoch + 1)));
  if (const std::uint64_t time_ms = r.u64()) feeds_[call.link] = {context_.now, time_ms, r.u64()};
  Writer history;
  encode(history, c.history);
  // DROP INDEX returns when all workers report its version, and its client's next write should not have to wait.
  const Version version = dropped_.any_waits() ? dropped_.settled_view() : c.version;
  reply(call, wire::FeedState{version, c.view, c.durable_epoch, context_.epoch, context_.out->unix_ms(context_.now)},
        history.view());
}

void FileServer::tell_journal(const Call& call, Reader& r) {
  const std::uint64_t event = r.u64();
  const TableId table = r.u32();
  const std::uint8_t reader_level = r.u8();
  if (r.bad()) return refuse(call, {Error::bad_message, {}});
  if (context_.step_overfull() || context_.out->backlog(call.link) > limits::kFrameBytesFull)
    return refuse(call, {Error::not_ready, {}});
  Writer page;
  meta::write_journal_page(*context_.catalog, event, table, limits::kFileReadBytes / 4, page, reader_level);
  reply(call, load<meta::JournalPage>(page.data()), page.view().substr(sizeof(meta::JournalPage)));
}

void FileServer::next_read() {
  while (!reads_.empty() && !begin_read(reads_.front())) reads_.pop_front();
}

bool FileServer::begin_read(Call& call) {
  const std::uint64_t tag = kDiskTag | kTag | std::uint64_t{context_.worker} << 48;
  if (call.link == 0) return false;
  if (context_.out->backlog(call.link) > limits::kFrameBytesFull || (call.redo && !persistence_.logs())) {
    refuse(call, {Error::not_ready, {}});
    return false;
  }
  if (call.redo) {
    store::Disk& disk = persistence_.disk();
    const std::uint64_t end = disk.durable();
    call.from = persistence_.file_with(call.position);
    const bool there = call.bytes != 0 && call.from != store::RedoFile::none && call.position < end;
    if (there && call.from == store::RedoFile::spill) NDB_PROBE("txn.feed_reads_spill");
    there ? disk.read_back(call.from, call.position, std::min(call.bytes, end - call.position), tag)
          : reply_redo(call, {});
    return there;
  }
  const auto b = context_.catalog->backup_jobs.find(call.part.backup);
  if (b == context_.catalog->backup_jobs.end() || backup_.files() == nullptr) {
    refuse(call, {Error::no_such_backup, fmt::format("there is no backup {}", call.part.backup)});
    return false;
  }
  if (call.piece.empty()) {
    backup_.files()->read_back(call.part, b->second.options.directory, call.position, call.bytes, tag);
    return true;
  }
  if (const Failure failure = check_copy(call)) {
    refuse(call, failure);
    return false;
  }
  call.part.attempt = b->second.attempt;
  backup_.files()->write_copy(call.part, call.position, call.piece, call.is_last, tag);
  return true;
}

void FileServer::reply_redo(const Call& call, Bytes bytes) {
  const wire::RedoExtent extent{persistence_.oldest_redo(), persistence_.disk().durable(),
                                context_.catalog->durable_epoch};
  reply(call, extent, bytes);
}

// Only whole blocks can be redacted, so the answer may be longer or shorter than the reader has asked for.
void FileServer::gather(Call call, Bytes bytes) {
  const std::uint64_t start = call.position - call.gathered.size();
  call.gathered += bytes;
  call.position += bytes.size();
  call.bytes -= std::min<std::uint64_t>(call.bytes, bytes.size());
  const std::size_t needed = feed::bytes_through_first_block(start, call.gathered);
  if (needed > limits::kFrameBytesMax - limits::kFrameBytesFull)
    return refuse(call, {Error::no_feed, "a block of the redo log is too large for a reader without the accounts"});
  if (call.bytes == 0 && needed > call.gathered.size())
    call.bytes = std::min<std::uint64_t>(needed - call.gathered.size(), limits::kFileReadBytes);
  const bool has_more = !bytes.empty() && call.position < persistence_.disk().durable();
  if (call.bytes != 0 && has_more) return reads_.push_front(std::move(call));
  feed::redact(start, password_tables_.as_of(*context_.catalog), &call.gathered);
  reply_redo(call, call.gathered);
}

void FileServer::on_disk() {
  const Call& first = reads_.front();
  if (first.redo && first.from != persistence_.file_with(first.position)) return next_read();  // overtaken: once more
  Call call = std::move(reads_.front());
  reads_.pop_front();
  if (!call.piece.empty()) {
    if (const Failure failure = backup_.files()->copy_failure()) {
      refuse(call, failure);
    } else if (call.link != 0) {
      context_.answer_call(call.link, call.request, Error::ok);
    }
    return next_read();
  }
  std::uint64_t size = 0;
  const Result<Bytes> bytes = call.redo ? persistence_.disk().read_result() : backup_.files()->read_result(&size);
  if (!bytes) {
    refuse(call, bytes.failure());
  } else if (call.is_redacted) {
    gather(std::move(call), *bytes);
  } else {
    call.redo ? reply_redo(call, *bytes) : reply(call, size, *bytes);
  }
  next_read();
}

std::uint64_t FileServer::feed_lag_ms() const {
  std::uint64_t lag = 0;
  for (const auto& [link, feed] : feeds_) {
    const std::uint64_t now_ms = context_.out->unix_ms(context_.now);
    if (context_.now - feed.heard < kSilentFeedCounts) lag = std::max(lag, now_ms - std::min(now_ms, feed.time_ms));
  }
  return lag;
}

Epoch FileServer::feed_position() const {
  Epoch position = UINT64_MAX;
  for (const auto& [link, feed] : feeds_) {
    if (context_.now - feed.heard < kSilentFeedCounts) position = std::min(position, feed.position);
  }
  return position;
}

void FileServer::client_down(env::LinkId link) {
  feeds_.erase(link);
  for (Call& call : reads_) {
    if (call.link == link) call.link = 0;
  }
}

}  // namespace ndb::txn
