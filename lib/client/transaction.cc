#include "client/cluster.h"
#include "client/core.h"
#include "client/own_node_id.h"
#include "client/replaced_columns.h"
#include "client/side_table.h"
#include "wire/replay.h"

namespace ndb::client {

namespace {
bool follows_other_rows(const meta::Catalog& c, TableId id) {
  const meta::Table* t = c.table(id);
  return t != nullptr && (t->owner != 0 || !t->foreign.empty());
}

// For one more operation. The first one opens the transaction.
bool make_room(detail::Core& core, ClientMachine& m, Intent intent, Handle* handle, Failure* why_not) {
  if (*handle == kNoHandle) {
    *handle = m.open(0, intent);
    if (*handle != kNoHandle) core.name_user(m.user(*handle));
  }
  if (*handle == kNoHandle) {
    *why_not = {Error::too_many_open, "too many transactions of this client are open"};
    return false;
  }
  if (m.operations(*handle) < limits::kOperationsPerRequestMax) return true;
  *why_not = {Error::txn_too_large, "too many operations in one step of a transaction; call execute() in between"};
  return false;
}

// The tables with disk columns to which the next request may add bytes. The reply does not say which one was full.
std::vector<TableId> disk_tables_in(const ClientMachine& m, Handle handle) {
  std::vector<TableId> tables;
  const auto catalog = m.catalog();
  for (Reader r(!catalog || catalog->disk.spaces().empty() ? Bytes() : m.collected(handle)); r.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    r.raw(std::size_t{op.key_bytes} + op.payload_bytes);
    const meta::Table* t = op.payload_bytes == 0 ? nullptr : catalog->table(op.table);
    if (t != nullptr && (t->disk.any() || t->alteration.target) && std::ranges::count(tables, t->id) == 0)
      tables.push_back(t->id);
  }
  return tables;
}
}  // namespace

Transaction::Transaction(std::shared_ptr<detail::Core> core) : core_(std::move(core)) {}
Transaction::Transaction(Transaction&& o) noexcept { *this = std::move(o); }
Transaction& Transaction::operator=(Transaction&& o) noexcept {
  if (this == &o) return *this;
  abort();
  core_ = std::move(o.core_);
  handle_ = std::exchange(o.handle_, kNoHandle);
  over_ = std::exchange(o.over_, true);
  writes_ = o.writes_;
  id_ = o.id_;
  intent_ = o.intent_;
  isolation_ = o.isolation_;
  lock_wait_ = o.lock_wait_;
  wait_policy_ = o.wait_policy_;
  is_retried_ = o.is_retried_;
  ranges_ = o.ranges_;
  view_ = std::move(o.view_);
  key_ = std::move(o.key_);
  payload_ = std::move(o.payload_);
  cascaded_ = std::move(o.cascaded_);
  exceeded_ = o.exceeded_;
  marks_ = std::move(o.marks_);
  last_mark_ = o.last_mark_;
  rollbacks_ = o.rollbacks_;
  requests_ = o.requests_;
  vouched_ = o.vouched_;
  written_ = std::move(o.written_);
  long_values_ = std::exchange(o.long_values_, {});
  adopted_ = std::move(o.adopted_);
  failure_ = std::move(o.failure_);
  ahead_ = std::move(o.ahead_);
  return *this;
}
Transaction::~Transaction() { abort(); }

void Transaction::abort() {
  over_ = true;
  ahead_.reset();
  view_.reset();
  detail::unless_broken([&] {
    const Handle handle = std::exchange(handle_, kNoHandle);
    if (handle != kNoHandle) core_->with([&](ClientMachine& m) { m.release(handle); });
    for (const auto& [table, ids] : std::exchange(long_values_, {})) {
      Cluster cluster(core_);
      for (const std::uint64_t id : ids) {
        if (SideTable(cluster, table).discard(id)) return;  // a later writer removes them
      }
    }
  });
}

void Transaction::abort_and_wait() {
  if (!over_ && handle_ != kNoHandle && ahead_ == nullptr && requests_ != 0) {
    core_->with([&](ClientMachine& m) { m.take_back(handle_, 0); });
    (void)send(wire::kAbort, {}, 0);
  }
  abort();
}

Failure Transaction::refuse(Failure f) { return marks_.empty() || is_temporary(f.error) ? end_with(std::move(f)) : f; }

Failure Transaction::end_with(Failure f) {
  if (over_) return f;
  abort();
  return failure_ = std::move(f);
}

Failure Transaction::encode(const Table& t, Values row, bool is_new, Writer& image) {
  Cluster cluster(core_);
  return encode_with(SideTable(cluster, t), t, row, is_new, image);
}

Failure Transaction::encode_numbered(const Table& t, Values row, bool is_new, Writer& image) {
  Cluster cluster(core_);
  return encode_with(SideTable(cluster, t).without_numbers(), t, row, is_new, image);
}

Failure Transaction::encode_with(SideTable side, const Table& t, Values row, bool is_new, Writer& image) {
  std::vector<std::uint64_t> written;
  Failure f = side.encode(row, is_new, image, &written);
  if (!written.empty()) long_values_.emplace_back(t, std::move(written));
  return f;
}

Failure Transaction::move(const Table& t, Bytes old_key, Bytes image) {
  store::KeyBuffer buffer;
  if (Failure f = await()) return f;
  if (Failure f = add(wire::Op::remove, t, old_key, image)) return f;
  if (Failure f = add(wire::Op::insert, t, t.shape().key_of(image, buffer), image)) {
    if (open()) core_->with([&](ClientMachine& m) { m.take_back(handle_, m.operations(handle_) - 1); });
    return f;
  }
  // Within one request, children would not notice a second change of the row.
  return t.definition().children.empty() ? Failure{} : execute();
}

Failure Transaction::add(wire::Op op, const Table& t, Bytes key, Bytes payload, std::uint8_t flags) {
  if (over_) return {Error::txn_aborted, {}};
  if (t.refuses(op)) return refuse(meta::server_rule_failure(t.definition()));
  if (!t.shape().valid_key(key))
    return refuse({Error::bad_row_image, "a key that does not fit table '" + t.name() + "'"});
  const std::uint64_t hash = t.shape().hash(key);
  if (ahead_ != nullptr) return collect(op, t.id(), hash, key, payload, flags);
  writes_ = writes_ || op >= wire::Op::insert;
  Failure failure;
  core_->with([&](ClientMachine& m) {
    if (!m.acts_for_sql_server()) failure = check_replaced_columns(t, m);
    if (!failure && make_room(*core_, m, intent_, &handle_, &failure))
      m.add(handle_, op, t.id(), hash, key, payload, flags);
  });
  return failure ? refuse(std::move(failure)) : Failure{};
}

Failure Transaction::collect(wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload,
                             std::uint8_t flags) {
  writes_ = writes_ || op >= wire::Op::insert;
  if (ahead_ != nullptr && ahead_->operations < limits::kOperationsPerRequestMax) {
    ahead_->next.put(wire::Operation{op, flags, static_cast<std::uint16_t>(key.size()),
                                     static_cast<std::uint32_t>(payload.size()), table, hash});
    ahead_->next.raw(key);
    ahead_->next.raw(payload);
    ahead_->operations++;
    return {};
  }
  if (Failure f = ahead_ != nullptr ? await() : Failure{}) return f;
  Failure failure;
  core_->with([&](ClientMachine& m) {
    if (make_room(*core_, m, intent_, &handle_, &failure)) m.add(handle_, op, table, hash, key, payload, flags);
  });
  return failure ? refuse(std::move(failure)) : Failure{};
}

Failure Transaction::change(wire::Op op, const Table& t, Values row) {
  payload_.clear();
  if (Failure f = encode(t, row, op != wire::Op::replace, payload_)) return refuse(f);
  if (Cluster cluster(core_); op == wire::Op::write && SideTable(cluster, t).numbers_key(row)) op = wire::Op::insert;
  store::KeyBuffer buffer;
  return add(op, t, t.shape().key_of(payload_.view(), buffer), payload_.view());
}

Failure Transaction::insert(const Table& t, Values row) { return change(wire::Op::insert, t, row); }
Failure Transaction::write(const Table& t, Values row) { return change(wire::Op::write, t, row); }
Failure Transaction::replace(const Table& t, Values row) { return change(wire::Op::replace, t, row); }

Failure Transaction::update(const Table& t, Values key, Changes changes) {
  key_.clear();
  payload_.clear();
  if (Error e = t.shape().encode_key(key, key_); e != Error::ok) return refuse({e, {}});
  Cluster cluster(core_);
  std::vector<std::uint64_t> written;
  const Failure f = SideTable(cluster, t).encode_patch(changes, payload_, &written);
  if (!written.empty()) long_values_.emplace_back(t, std::move(written));
  return f ? refuse(f) : add(wire::Op::update, t, key_.view(), payload_.view());
}

Failure Transaction::remove(const Table& t, Values key) {
  key_.clear();
  if (Error e = t.shape().encode_key(key, key_); e != Error::ok) return refuse({e, {}});
  return add(wire::Op::remove, t, key_.view());
}

Result<bool> Transaction::read(const Table& t, Values key, std::string* image, Lock lock) {
  return read(t, key, image, lock, Wait::wait);
}

Result<bool> Transaction::read_key(const Table& t, Bytes key, std::string* image, Lock lock) {
  return read_key(t, key, image, lock, Wait::wait);
}

Result<bool> Transaction::read(const Table& t, Values key, std::string* image, Lock lock, Wait wait) {
  Writer k;
  if (Error e = t.shape().encode_key(key, k); e != Error::ok) return refuse({e, {}});
  return read_key(t, k.view(), image, lock, wait);
}

Result<bool> Transaction::read_key(const Table& t, Bytes key, std::string* image, Lock lock, Wait wait) {
  if (lock == Lock::none && isolation_ == Isolation::serializable) lock = Lock::shared;
  if (lock == Lock::none && isolation_ != Isolation::read_uncommitted) {
    const Result<bool> is_own = has_written(t, key);
    if (!is_own) return is_own;
    if (!*is_own) return read_in_moment(t, key, image);
  }
  const wire::Op op = lock == Lock::none     ? wire::Op::read
                      : lock == Lock::shared ? wire::Op::read_shared
                                             : wire::Op::read_exclusive;
  // Index rows and cascades follow all operations of their request, so this read has to be in the next one.
  if (Failure f = ahead_ != nullptr ? await() : Failure{}) return f;
  if (collected() != 0 && follows_other_rows(*Cluster(core_).catalog(), t.id())) {
    if (Failure f = execute()) return f;
  }
  if (Failure f = add(op, t, key, {}, flags_of_lock(wait))) return f;
  Error last = Error::ok;
  Failure failed = execute([&](Error e, Bytes row) {
    last = e;
    if (e == Error::ok) image->assign(row);
  });
  if (failed) return failed;
  if (last == Error::lock_timeout && wait == Wait::refuse) return Error::row_locked;
  return last == Error::ok;
}

std::size_t Transaction::collected() const {
  if (ahead_ != nullptr) return ahead_->operations;
  std::size_t n = 0;
  if (handle_ != kNoHandle) {
    core_->with([&](ClientMachine& m) { n = over_ ? 0 : m.operations(handle_); });
  }
  return n;
}

void Transaction::check_foreign_keys(bool on) {
  if (ahead_ != nullptr) await_or_end();
  intent_ = on ? Intent::write : Intent::without_foreign_keys;
  if (handle_ != kNoHandle) core_->with([&](ClientMachine& m) { m.set_intent(handle_, intent_); });
}

Failure Transaction::execute(const std::function<void(Error, Bytes)>& each) {
  if (Failure f = await()) return f;
  if (collected() == 0) return {};
  return marks_.empty() ? send(0, each, vouched_) : send_marked(each);
}

Failure Transaction::commit(bool durable) { return commit(durable, {}); }

Failure Transaction::commit(bool durable, const std::function<void(Error, Bytes)>& each) {
  if (Failure f = await_or_end()) return f;
  if (handle_ == kNoHandle) {
    over_ = true;
    return {};
  }
  return send(static_cast<std::uint8_t>(wire::kCommit | (durable ? wire::kDurable : 0)), each, vouched_);
}

// Not ready: the wait was interrupted.
template <class Ask>
detail::Answer Transaction::answer_to(const Ask& ask, bool may_stop) {
  detail::Answer a;
  const auto send = [&](ClientMachine& m) {
    core_->answer(handle_).ready = false;
    ask(m);
  };
  if (is_watched()) {
    core_->with(send);
    watch_wait(&a);
  } else {
    core_->exchange(send, may_stop || lock_wait_ != kNodesLockWait, [&] { return (a = core_->answer(handle_)).ready; });
  }
  if (!a.ready) stop_waiting(may_stop, &a);
  return a;
}

Result<bool> Transaction::outcome() {
  if (handle_ == kNoHandle || !over_) return Failure{Error::txn_aborted, "no transaction with an unknown outcome"};
  const detail::Answer a = answer_to([&](ClientMachine& m) { m.ask_again(handle_); }, false);
  if (a.state == wire::TxnState::unknown) return Failure{Error::outcome_unknown, {}};
  abort();  // gives the slot back
  failure_ = {a.state == wire::TxnState::committed ? Error::ok : Error::node_failure, {}};
  return a.state == wire::TxnState::committed;
}

Failure Transaction::send(std::uint8_t flags, const std::function<void(Error, Bytes)>& each, std::size_t vouched) {
  detail::Sent sent;
  const auto ask = [&](ClientMachine& m) {
    m.vouch(handle_, vouched);
    start(m, flags, &sent);
  };
  const detail::Answer a = answer_to(ask, !writes_ || (flags & wire::kCommit) == 0);
  Failure failure = finish(a, sent, each);
  if (a.ready && !a.postponed.empty()) collect_vouched(a.postponed);
  return failure;
}

void Transaction::start(ClientMachine& m, std::uint8_t flags, detail::Sent* sent) {
  vouched_ = 0;
  sent->written_before = written_.size();
  m.set_lock_wait(handle_, lock_wait_);
  constexpr std::uint32_t kMoreThanAny = 1U << 31;
  if (wait_policy_ != nullptr)
    m.set_weight(handle_, wait_policy_->is_spared ? kMoreThanAny : wait_policy_->lock_weight);
  if (is_retried_) m.set_retried(handle_);
  if (!marks_.empty()) m.settle(handle_, marks_.front().requests);
  if (writes_) sent->on_disk = disk_tables_in(m, handle_);
  for (Reader r((flags & wire::kCommit) != 0 ? Bytes() : m.collected(handle_)); r.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    const Bytes key = r.raw(op.key_bytes);
    r.raw(op.payload_bytes);
    if (op.kind >= wire::Op::insert) note_written(op.table, key);
  }
  m.send(handle_, flags);
}

Failure Transaction::finish(const detail::Answer& a, const detail::Sent& sent,
                            const std::function<void(Error, Bytes)>& each) {
  if (!a.ready) return end_with({Error::cancelled, "interrupted"});
  requests_++;
  if (a.id.number != 0) id_ = a.id;
  if (each && a.results > 0) {
    RequestResult r;
    r.results = a.results;
    r.bytes = a.bytes;
    ResultReader rows(r);
    Error e;
    Bytes image;
    while (rows.next(&e, &image)) each(e, image);
  }
  if (a.findings != nullptr) exceeded_ = std::max(exceeded_, a.findings->exceeded);
  if (a.findings != nullptr && !a.undone) {
    for (const DerivedRow& row : a.findings->cascaded) note_written(row.name.table, row.name.key);
    cascaded_.insert(cascaded_.end(), a.findings->cascaded.begin(), a.findings->cascaded.end());
    adopted_.insert(adopted_.end(), a.findings->adopted.begin(), a.findings->adopted.end());
  }
  if (a.state == wire::TxnState::committed && !adopted_.empty()) {  // abort() discards the others
    std::ranges::sort(adopted_);
    for (auto& [table, ids] : long_values_)
      std::erase_if(ids, [&](std::uint64_t id) { return std::ranges::binary_search(adopted_, id); });
  }
  if (a.state == wire::TxnState::open && !a.undone) {  // reads that found nothing are no failure
    return {a.error == Error::lock_wait_timeout || a.error == Error::range_yielded ? a.error : Error::ok, {}};
  }
  // With a commit an error is that of a read that found nothing.
  Failure failure{a.state == wire::TxnState::committed ? Error::ok
                  : a.error == Error::ok               ? Error::txn_aborted
                                                       : a.error,
                  a.findings != nullptr && a.findings->refusal.error == a.error ? a.findings->refusal.text : ""};
  if (a.obstacle != nullptr && wire::is_loss(failure.error)) failure.text = failure.sentence() + ": " + a.obstacle;
  if (failure.error == Error::tablespace_full) failure.text = full_sentence(*Cluster(core_).catalog(), sent.on_disk);
  if (failure.error == Error::unreachable) {
    core_->with(
        [&](ClientMachine& m) { failure = blame_node_id(failure, m.catalog().get(), m.options().node, m.trouble()); });
  }
  if (a.undone) {
    written_.truncate(sent.written_before);
    return failure;
  }
  over_ = true;
  failure_ = failure;
  if (a.state != wire::TxnState::unknown) abort();  // gives the slot back; outcome() may need it
  return failure;
}

}  // namespace ndb::client
