#include "load/loader.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "admin/connect.h"
#include "client/side_table.h"
#include "meta/features.h"
#include "os/files.h"
#include "os/waiting.h"
#include "store/long_value.h"
#include "wire/access.h"

namespace ndb::loading {

namespace {

constexpr std::size_t kHeldMax = 1000;  // rows that wait for their turn
constexpr Time kWait = 100 * kMillisecond;
constexpr Time kWaitToRepeat = 5 * kMillisecond;
constexpr std::uint32_t kDoublingsMax = 6;  // of the pause before rows are sent again
constexpr std::uint64_t kPumpEvery = 512;   // rows

constexpr const char* kRestartedMeanwhile =
    "the cluster has restarted meanwhile, which may have undone some of the rows";

// Another row may pass.
bool is_about_row(Error e) {
  return e == Error::row_exists || e == Error::unique_violation || e == Error::null_in_not_null ||
         e == Error::value_out_of_range || e == Error::row_too_large || e == Error::bad_row_image ||
         e == Error::txn_too_large || e == Error::no_parent_row || e == Error::row_referenced ||
         e == Error::check_violation || e == Error::invalid_text;
}

}  // namespace

Loader::Loader(client::ClientOptions client, LoadOptions o, Hear hear)
    : o_(o), hear_(std::move(hear)), machine_(std::move(client)), host_(admin::loop_host()(machine_)) {
  machine_.follow_rebuilds(!machine_.options().replays);
}

Failure Loader::open_table(const std::string& name) {
  const Time deadline = os::Loop::now() + 3 * kSecond;
  Time refreshed = 0;
  while (true) {
    const auto c = machine_.catalog();
    const meta::Table* t = c ? c->table(name) : nullptr;
    if (t != nullptr) {
      table_ = c->tables.at(t->id);
      break;
    }
    const Time now = os::Loop::now();
    if (c && refreshed == 0) {
      refreshed = now;
      machine_.refresh();
    }
    if (c && now - refreshed > kSecond / 2) return {Error::no_such_table, "no such table: '" + name + "'"};
    if (wire::denies_access(machine_.trouble())) return {Error::not_authorised, machine_.trouble()};
    if (now > deadline) return {Error::unreachable, "cannot connect to the cluster: " + machine_.trouble()};
    host_->kick();
    host_->pump(20 * kMillisecond);
  }
  if (table_->owner != 0 && !(table_->purpose == meta::Purpose::side && machine_.options().replays)) {
    return {Error::indexes_not_kept,
            "table '" + name + "' holds a unique index: its rows come with those of its table"};
  }
  if (!machine_.options().replays && !o_.unchecked) {
    const meta::TriggerEvents writes = o_.replace ? meta::kOnAnyWrite : meta::kOnInsert;
    if (Failure f = trigger_failure(machine_.catalog()->triggered, *table_, writes)) return f;
  }
  auto shape = store::RowShape::make(*table_);
  if (!shape) return shape.failure();
  shape_ = std::move(*shape);
  if (!table_->unique.empty()) indexed_ = &rules_.emplace(machine_.catalog()).of(table_->id);
  // A row may take over the unique value that the one before it gives up.
  if (indexed_ && o_.replace && o_.inflight == 1) o_.batch_rows = 1;
  // A row may refer to the one before it.
  if (std::ranges::count(table_->children, table_->name) > 0 && !machine_.options().replays && !o_.unchecked &&
      !o_.without_foreign_keys)
    o_.batch_rows = o_.inflight = window_ = 1;
  if (table_->side == 0 && table_->hidden_key() < 0) return {};
  return open_blocking();
}

Failure Loader::open_blocking() {
  client::ClientOptions options = machine_.options();
  options.session = os::random_seed() | 1;
  options.catalog = machine_.catalog();
  const auto cluster = client::Cluster::connect(options, admin::loop_host());
  const auto table = cluster ? (*cluster)->table(table_->name) : cluster.failure();
  if (!table) return table.failure();
  cluster_ = *cluster;
  opened_ = *table;
  return {};
}

Result<std::uint64_t> Loader::count_rows() {
  if (Failure f = cluster_ ? Failure{} : open_blocking()) return f;
  return cluster_->count(opened_);
}

Failure Loader::encode(client::Values row, Writer& image) {
  const Error e = shape_.encode(row, image);
  if (!cluster_) return e == Error::ok ? Failure{} : shape_.explain(row, e);
  image.clear();
  std::string there;
  Writer key;  // of a row whose long values may be there already
  if (e != Error::ok && !o_.replace) {
    std::vector<store::Value> values;
    for (const std::uint16_t c : table_->primary_key) values.push_back(row[c]);
    if (shape_.encode_key(values, key) != Error::ok) key.clear();
  }
  key_numbered_ = client::SideTable(*cluster_, opened_).numbers_key(row);
  for (const Time began = os::Loop::now();; image.clear()) {
    Failure f = key.empty() ? Failure{} : cluster_->read(opened_, key.view(), &there).failure();
    if (!f) f = client::SideTable(*cluster_, opened_).encode(row, true, image, nullptr, there);
    if (!f || is_about_row(f.error)) return f;
    const bool patient = o_.patience == 0 || os::Loop::now() - began < o_.patience;
    if (!patient || !(is_temporary(f.error) || f.error == Error::outcome_unknown)) return encoding_failure_ = f;
    host_->pump(kWait);
  }
}

// Hashes of the primary key and of the values of unique indexes.
void Loader::gather_keys(std::uint64_t hash, Bytes image) {
  keys_.assign(1, hash);
  if (indexed_ == nullptr) return;
  derived_.inserts.clear();
  indexed_->derive(image, derived_);
  for (Reader r(derived_.inserts.view()); r.left() > 0;) {
    const auto row = r.get<wire::Operation>();
    r.raw(std::size_t{row.key_bytes} + row.payload_bytes);
    const std::uint64_t key = row.hash + row.table;
    const std::size_t place = Turns::place_of(key);
    const bool shared = std::any_of(keys_.begin(), keys_.end(), [&](auto k) { return Turns::place_of(k) == place; });
    if (!shared) keys_.push_back(key);
  }
}

Loader::GroupPtr Loader::spare() {
  if (spares_.empty()) return std::make_unique<Group>();
  GroupPtr g = std::move(spares_.back());
  spares_.pop_back();
  g->clear();
  return g;
}

// The group of the row's fragment that is being filled.
Loader::GroupPtr& Loader::group_for(std::uint64_t hash) {
  std::size_t f = 0;
  if (machine_.routing().knows(table_->id)) f = machine_.routing().row(table_->id, hash).fragment;
  if (f >= open_.size()) open_.resize(f + 1);
  if (!open_[f]) open_[f] = spare();
  return open_[f];
}

void Loader::append(Group& g, const Origin& origin, Keys keys, Bytes key, Bytes image) {
  auto at = [&] { return static_cast<std::uint32_t>(g.bytes.size()); };
  Row row{origin.file, origin.line, at(), 0, 0, 0, 0, 0, origin.numbered};
  if (o_.only_compares) row.compare = Error::row_exists;
  g.bytes.append(key);
  row.image = at();
  g.bytes.append(image);
  row.raw = at();
  g.bytes.append(origin.raw);
  row.end = at();
  row.keys = static_cast<std::uint32_t>(g.keys.size());
  row.key_count = static_cast<std::uint32_t>(keys.size());
  g.keys.insert(g.keys.end(), keys.begin(), keys.end());
  g.rows.push_back(row);
}

// REQUIRES: it is the row's turn.
Failure Loader::join(const Origin& origin, Keys keys, Bytes key, Bytes image) {
  GroupPtr& g = group_for(keys[0]);
  append(*g, origin, keys, key, image);
  constexpr std::size_t kBytesPerRow = 2048;  // wider rows make fewer: many megabytes in flight would stall the nodes
  return g->rows.size() < o_.batch_rows && g->bytes.size() < o_.batch_rows * kBytesPerRow ? Failure{}
                                                                                          : send_new(std::move(g));
}

Failure Loader::join_freed() {
  while (!freed_.empty()) {
    const auto held = held_.find(freed_.back());
    freed_.pop_back();
    GroupPtr g = std::move(held->second);
    held_.erase(held);
    const Row& r = g->rows[0];
    if (Failure f = join({r.file, r.line, g->raw(r), r.numbered}, g->keys_of(r), g->key(r), g->image(r))) return f;
    spares_.push_back(std::move(g));
  }
  return {};
}

Failure Loader::add(Origin origin, Bytes image) {
  origin.numbered = std::exchange(key_numbered_, false);
  if (Failure f = ++added_ % kPumpEvery == 0 ? pump(false) : Failure{}) return f;
  if (Failure f = freed_.empty() ? Failure{} : join_freed()) return f;
  store::KeyBuffer buffer;
  const Bytes key = shape_.key_of(image, buffer);
  gather_keys(shape_.hash(key), image);
  if (turns_.enter(next_held_, keys_)) return join(origin, keys_, key, image);
  GroupPtr alone = spare();
  append(*alone, origin, keys_, key, image);
  held_[next_held_++] = std::move(alone);
  while (held_.size() >= (o_.inflight == 1 ? 1 : kHeldMax)) {  // one at a time: in the order of the input
    if (Failure f = flush()) return f;                         // they may wait for rows that have not been sent
    if (Failure f = pump(true)) return f;
  }
  return {};
}

Failure Loader::send_new(GroupPtr g) {
  while (in_flight_ + again_.size() >= window_) {
    if (Failure f = pump(true)) return f;
  }
  if (idle()) progress_ = os::Loop::now();
  send(std::move(g));
  return {};
}

// REQUIRES: the window has room.
void Loader::send(GroupPtr g) {
  const client::Intent intent = o_.restores               ? client::Intent::restore
                                : o_.unchecked            ? client::Intent::unchecked
                                : o_.without_foreign_keys ? client::Intent::without_foreign_keys
                                                          : client::Intent::write;
  client::Handle h;
  while ((h = machine_.open(0, intent)) == client::kNoHandle) step(true);  // one is still being given back
  for (const Row& r : g->rows) {
    const wire::Op write = o_.replace && !r.numbered ? wire::Op::write : wire::Op::insert;
    const bool compare = r.compare != Error::ok;
    machine_.add(h, compare ? wire::Op::read : write, table_->id, g->keys_of(r)[0], g->key(r),
                 compare ? Bytes() : g->image(r));
  }
  const int durability = o_.durable ? wire::kDurable : 0;
  machine_.send(h, static_cast<std::uint8_t>(wire::kCommit | wire::kKeepGoing | durability));
  if (h >= flying_.size()) flying_.resize(h + std::size_t{1});
  g->window = window_;
  flying_[h] = std::move(g);
  in_flight_++;
}

void Loader::send_again() {
  if (again_.empty()) return;
  const Time now = os::Loop::now();
  for (std::size_t n = again_.size(); n > 0 && in_flight_ < window_; n--) {
    GroupPtr g = std::move(again_.front());
    again_.pop_front();
    if (g->not_before > now)
      again_.push_back(std::move(g));
    else
      send(std::move(g));
  }
}

Failure Loader::flush() {
  if (Failure f = join_freed()) return f;
  for (auto& g : open_) {
    if (!g || g->rows.empty()) continue;
    if (Failure f = send_new(std::move(g))) return f;
  }
  return {};
}

Failure Loader::pump(bool wait) {
  if (Failure f = take_results(wait)) return f;
  send_again();
  return {};
}

Failure Loader::finish() {
  while (true) {
    if (Failure f = flush()) return f;
    if (idle()) break;
    if (Failure f = pump(true)) return f;
  }
  NDB_CHECK(held_.empty());
  if (o_.durable || o_.syncs || !restart_) return {};
  const std::uint64_t answers = machine_.counts().catalog_answers;
  machine_.refresh();
  for (const Time end = os::Loop::now() + kSecond;
       machine_.counts().catalog_answers == answers && os::Loop::now() < end;)
    step(true);
  if (client::last_restart(*machine_.catalog()) <= *restart_) return {};
  return {Error::outcome_unknown, kRestartedMeanwhile};
}

// The call carries the newest epoch that this client has seen, so any node in sync can answer for all its commits.
Failure Loader::store_epoch(NodeId node) {
  Writer since;
  since.u64(o_.durable ? client::last_restart(*machine_.catalog()) : restart_.value_or(0));
  const client::CallId call = machine_.calls().start({node, 0, wire::Type::store_epoch, std::string(since.view())});
  while (!machine_.calls().answered(call)) {
    step(true);
    os::Waiting::look();
  }
  return machine_.calls().take(call).failure();
}

Failure Loader::sync(Time patience) {
  NDB_CHECK(o_.syncs);
  if (!restart_) return {};
  const os::Waiting waiting("for the rows to reach the disks");
  const Time began = os::Loop::now();
  while (patience == 0 || os::Loop::now() - began < patience) {
    const auto known = machine_.catalog();
    for (const auto& [id, node] : known->nodes) {
      if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
      const Failure failure = store_epoch(id);
      if (failure.error == Error::outcome_unknown) return {Error::outcome_unknown, kRestartedMeanwhile};
      if (!failure || failure.error == Error::no_read_right) return failure;
    }
    machine_.refresh();
    for (const Time end = os::Loop::now() + kWait; os::Loop::now() < end;) step(true);
    os::Waiting::look();
  }
  return {Error::outcome_unknown,
          fmt::format("the rows have not reached the disks within {} s (--timeout)", patience / kSecond)};
}

void Loader::await_replies(Time at_most) {
  const Time deadline = os::Loop::now() + at_most;
  while (in_flight_ > 0 && os::Loop::now() < deadline) take_results(true);
}

void Loader::step(bool wait) {
  host_->kick();
  host_->pump(!wait ? 0 : again_.empty() ? kWait : kWaitToRepeat);
}

Failure Loader::take_results(bool wait) {
  step(wait);
  while (const client::RequestResult* r = machine_.take()) {
    if (r->state == wire::TxnState::unknown) {  // its outcome is asked for again
      machine_.ask_again(r->handle);
      continue;
    }
    GroupPtr g = std::move(flying_[r->handle]);
    in_flight_--;
    std::vector<Row> again;
    g->obstacle = Error::ok;
    Failure failure = judge(*g, *r, &again);
    machine_.release(r->handle);
    if (failure) return failure;
    const Time now = os::Loop::now();
    if (again.size() < g->rows.size()) progress_ = now;
    if (g->obstacle == Error::memory_full) window_ = std::min(window_, g->window / 2);
    if (again.empty()) {
      window_ = std::min(window_ + 1, o_.inflight);
      spares_.push_back(std::move(g));
      continue;
    }
    if (g->obstacle != Error::ok) g->not_before = now + (kMillisecond << std::min(g->attempts++, kDoublingsMax));
    g->rows = std::move(again);
    again_.push_back(std::move(g));
  }
  if (tick) tick();
  if (const Time stalled = wait && !idle() ? os::Loop::now() - progress_ : 0; stalled >= os::Waiting::kSilenceMax) {
    const os::Waiting waiting("for the cluster to take rows: " + obstacle().sentence(), stalled);
    os::Waiting::look();
  }
  if (o_.patience == 0 || idle() || os::Loop::now() - progress_ <= o_.patience) return {};
  const Failure why = obstacle();
  return {why.error, fmt::format("{}; no progress for {} s (--timeout)", why.text, o_.patience / kSecond)};
}

Failure Loader::obstacle() const {
  if (idle() || os::Loop::now() - progress_ < kSecond) return {};
  Error e = Error::ok;
  for (const GroupPtr& g : again_) {
    if (e == Error::ok) e = g->obstacle;
  }
  for (client::Handle h = 0; h < flying_.size() && e == Error::ok; h++) {
    if (flying_[h]) e = flying_[h]->obstacle != Error::ok ? flying_[h]->obstacle : machine_.last_error(h);
  }
  const bool silent = e == Error::ok || e == Error::unreachable || e == Error::node_failure;
  if (silent && !machine_.trouble().empty()) return {Error::unreachable, machine_.trouble()};
  if (e == Error::ok) return {Error::outcome_unknown, "the cluster does not answer"};
  return {e, std::string(error_info(e).sentence)};
}

// The transaction has failed as a whole, because of some row: each is sent alone.
void Loader::split(const Group& g) {
  for (const Row& r : g.rows) {
    Group& alone = *again_.emplace_back(spare());
    append(alone, {r.file, r.line, g.raw(r), r.numbered}, g.keys_of(r), g.key(r), g.image(r));
    alone.rows[0].compare = r.compare;
  }
}

// What became of the rows of one transaction. Rows in `again` are sent once more.
Failure Loader::judge(Group& g, const client::RequestResult& r, std::vector<Row>* again) {
  const bool committed = r.state == wire::TxnState::committed;
  if (r.error == Error::server_rule && r.findings != nullptr) return r.findings->refusal;
  if (!committed && is_about_row(r.error) && g.rows.size() > 1) return split(g), Failure{};
  if (committed && !restart_) restart_ = client::last_restart(*machine_.catalog());
  has_written_ |= committed && std::ranges::count(g.rows, Error::ok, &Row::compare) > 0;
  client::ResultReader results(r);
  Failure first;  // the other rows are committed all the same
  for (Row& row : g.rows) {
    Error e = r.error;
    Bytes image;
    if (committed && !results.next(&e, &image)) e = Error::outcome_unknown;
    LoadResult load_result = LoadResult::refused;
    if (!decide(g, row, &e, image, &load_result))
      again->push_back(row);
    else if (load_result == LoadResult::refused && !is_about_row(e))
      return {e, e == Error::tablespace_full ? full_sentence(*machine_.catalog(), {table_->id}) : ""};
    else if (Failure f = tell(g, row, load_result, e); f && !first)
      first = f;
  }
  return first;
}

namespace {
// The head of a long value depends on the indexes that its table once had.
Bytes compared_bytes(const store::RowShape& shape, Bytes image, std::uint16_t column) {
  const Bytes stored = shape.stored(image, column);
  const bool is_reference = is_long(shape.column(column).column.type) && store::LongValue::of(stored);
  return is_reference ? store::without_head(stored) : stored;
}

// A row that is older than a column lacks it, so its bytes differ from those of an equal new one.
bool same_values(const store::RowShape& shape, Bytes a, Bytes b) {
  if (shape.is_newer(a)) return false;
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    if (shape.column(c).dropped) continue;
    if (shape.is_null(a, c) != shape.is_null(b, c)) return false;
    if (compared_bytes(shape, a, c) != compared_bytes(shape, b, c)) return false;
  }
  return true;
}
}  // namespace

// False: the row is sent again, perhaps to be compared.
bool Loader::decide(Group& g, Row& row, Error* e, Bytes image, LoadResult* load_result) {
  const Error compared = std::exchange(row.compare, Error::ok);
  const bool unanswered = *e == Error::outcome_unknown;  // the transaction was committed
  const bool is_crowded = *e == Error::memory_full && g.window > 1;
  if (is_temporary(*e) || is_crowded || *e == Error::txn_aborted || (unanswered && compared != Error::ok)) {
    row.compare = compared;
    if (!unanswered) g.obstacle = *e;
    return false;
  }
  if (compared == Error::ok) {
    if (*e == Error::ok) *load_result = LoadResult::loaded;
    if (*e == Error::row_exists || *e == Error::unique_violation || unanswered) row.compare = *e;
    return row.compare == Error::ok;
  }
  if (o_.only_compares && *e == Error::no_such_row) return *load_result = LoadResult::conflict, true;
  if (*e == Error::ok) {
    const bool same = image == g.image(row) || same_values(shape_, image, g.image(row));
    if (o_.replace && !row.numbered && !same) {
      *e = compared;
      return compared == Error::unique_violation;
    }
    *load_result = !same                                ? LoadResult::conflict
                   : compared == Error::outcome_unknown ? LoadResult::loaded
                                                        : LoadResult::there;
    return true;
  }
  if (*e != Error::no_such_row) return true;
  *e = compared;
  return compared == Error::unique_violation;  // of another row's value; else the key has become free
}

// The next rows with one of its keys may go.
Failure Loader::tell(const Group& g, const Row& row, LoadResult load_result, Error e) {
  const bool taken = !o_.replace && !indexed_ && load_result != LoadResult::refused;
  turns_.leave(g.keys_of(row), taken, &freed_);
  for (std::uint16_t c = 0; cluster_ && load_result != LoadResult::loaded && c < shape_.columns(); c++) {
    const store::Value v = shape_.get(g.image(row), c);
    if (v.reference) client::SideTable(*cluster_, opened_).discard(store::LongValue::of(v.bytes)->id);
  }
  return hear_({row.file, row.line, g.raw(row)}, load_result, e);
}

}  // namespace ndb::loading
