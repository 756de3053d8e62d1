#include "driver.h"

#include <algorithm>
#include <numeric>

#include "base/check.h"
#include "store/filter.h"
#include "client/reads/index_range.h"

namespace bench {

using namespace ndb;

namespace {
constexpr std::size_t kRowBytes = 40;
constexpr Time kTick = 300 * kMicrosecond;     // of the clock that feeds a fixed rate: what it delays counts as latency
constexpr std::uint64_t kStride = 2654435761;  // prime: rows are visited in a scattered order, each once

os::LoopOptions quiet_options() {
  os::LoopOptions o;
  o.log_from = env::Severity::critical;
  return o;
}

std::int32_t column_value(std::uint64_t row, int column, std::int32_t generation) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(row) * 16u + static_cast<std::uint32_t>(column)) ^
         generation;
}
}  // namespace

Driver::Driver(client::ClientOptions options)
    : client_(options), quiet_(quiet_options()), loop_(*this, quiet_), prng_(options.seed), flights_(options.slots) {}

Driver::~Driver() = default;

void Driver::step(Time now, const env::Event& event, env::Outbox& out) {
  client_.step(now, event, out);
  if (!active_) return;
  drain(now);
  fill(now);
  client_.flush(now, out);
  if (work_.rate > 0 && next_ < end_) out.wake_at(std::max(due(), next_tick_));
}

std::string Driver::connect(const std::string& name, Time timeout) {
  const Time deadline = os::Loop::now() + timeout;
  while (true) {
    if (auto c = client_.catalog()) {
      if (const meta::Table* t = c->table(name)) {
        table_.id = t->id;
        auto shape = store::RowShape::make(*t);
        if (!shape) return shape.failure().sentence();
        table_.shape = *shape;
        table_.text_key = t->columns.size() == 2 && store::is_variable(t->columns[0]);
        table_.body_bytes = t->columns.size() == 3 && store::is_variable(t->columns[2]) ? t->columns[2].length : 0;
        if (!table_.text_key && table_.body_bytes == 0 && table_.shape.image_bytes_min() != kRowBytes)
          return "the table's rows are not those of the benchmark";
        return {};
      }
    }
    if (os::Loop::now() > deadline) {
      return client_.trouble().empty() ? "table '" + name + "' does not appear" : client_.trouble();
    }
    client_.refresh();
    loop_.step(env::Event{});
    loop_.run_once(20 * kMillisecond);
  }
}

void Driver::make_image(std::uint64_t row, std::int32_t generation, char* image) const {
  save<std::int32_t>(image, static_cast<std::int32_t>(row));
  save<std::int32_t>(image + 4, static_cast<std::int32_t>(row * 7));
  for (int c = 0; c < 8; c++) save<std::int32_t>(image + 8 + 4 * c, column_value(row, c, generation));
}

// Such a table is only filled and read.
void Driver::add_with_text_key(client::Handle h, Kind kind, std::uint64_t row) {
  char text[] = "Customer-00000000000";
  char* digit = std::end(text) - 1;
  for (std::uint64_t rest = row; rest != 0; rest /= 10) *--digit = static_cast<char>('0' + rest % 10);
  const store::Value values[] = {store::Value::of_bytes({text, sizeof text - 1}),
                                 store::Value::of_int(column_value(row, 0, 0))};
  key_.clear();
  image_.clear();
  NDB_CHECK(table_.shape.encode_key({values, 1}, key_) == Error::ok);
  NDB_CHECK(kind != Kind::insert || table_.shape.encode(values, image_) == Error::ok);
  client_.add(h, kind == Kind::insert ? wire::Op::insert : wire::Op::read, table_.id, table_.shape.hash(key_.view()),
              key_.view(), image_.view());
}

// The body begins with the row's key, and is as long as its column allows.
void Driver::add_with_body(client::Handle h, Kind kind, std::uint64_t row) {
  char narrow[kRowBytes];
  make_image(row, work_.new_generation, narrow);
  const Bytes key(narrow, 8);
  if (kind == Kind::read || kind == Kind::remove)
    return client_.add(h, kind == Kind::read ? wire::Op::read : wire::Op::remove, table_.id, key_hash(key), key);
  body_.assign(narrow, kRowBytes).resize(table_.body_bytes, static_cast<char>(prng_.below(256)));
  const store::Value values[] = {store::Value::of_int(load<std::int32_t>(narrow)),
                                 store::Value::of_int(load<std::int32_t>(narrow + 4)), store::Value::of_bytes(body_)};
  image_.clear();
  NDB_CHECK(table_.shape.encode(values, image_) == Error::ok);
  client_.add(h, kind == Kind::insert ? wire::Op::insert : wire::Op::replace, table_.id, key_hash(key), key,
              image_.view());
}

bool Driver::is_row(Bytes image, std::uint64_t row, std::int32_t generation) const {
  if (table_.text_key) return table_.shape.get(image, 1).i == column_value(row, 0, 0);
  char expected[kRowBytes];
  make_image(row, generation, expected);
  if (table_.body_bytes == 0) return image == Bytes(expected, kRowBytes);
  const Bytes body = table_.shape.get(image, 2).bytes;
  return body.size() == table_.body_bytes && body.starts_with(Bytes(expected, std::min<std::size_t>(8, body.size())));
}

void Driver::add_operation(client::Handle h, Kind kind, std::uint64_t row) {
  if (table_.text_key) return add_with_text_key(h, kind, row);
  if (table_.body_bytes != 0) return add_with_body(h, kind, row);
  char image[kRowBytes];
  make_image(row, work_.new_generation, image);
  const Bytes key(image, 8);
  const std::uint64_t hash = key_hash(key);
  switch (kind) {
    case Kind::insert:
      client_.add(h, wire::Op::insert, table_.id, hash, key, {image, kRowBytes});
      break;
    case Kind::update:
    case Kind::multi:
      client_.add(h, wire::Op::replace, table_.id, hash, key, {image, kRowBytes});
      break;
    case Kind::remove:
      client_.add(h, wire::Op::remove, table_.id, hash, key);
      break;
    default:
      client_.add(h, wire::Op::read, table_.id, hash, key);
      break;
  }
}

FragmentId Driver::fragment_of(std::uint64_t row) const {
  char image[kRowBytes];
  make_image(row, 0, image);
  return client_.routing().row(table_.id, key_hash({image, 8})).fragment;
}

void Driver::submit(Time start) {
  const client::Handle h = client_.open();
  NDB_CHECK(h != client::kNoHandle);
  const std::uint64_t n = next_++;
  Kind kind = work_.kind;
  if (kind == Kind::mix) kind = prng_.below(100) < work_.read_percent ? Kind::read : Kind::update;
  FragmentId last = 0;
  for (std::uint32_t i = 0; i < work_.per_transaction; i++) {
    const bool random = work_.kind == Kind::mix || work_.kind == Kind::multi;
    std::uint64_t row = random ? prng_.below(work_.rows) : row_of(n * work_.per_transaction + i);
    if (work_.kind == Kind::multi) {  // neighbours in the transaction lie in different fragments
      while (i > 0 && fragment_of(row) == last) row = prng_.below(work_.rows);
      last = fragment_of(row);
    }
    add_operation(h, kind, row);
  }
  flights_[h] = {start, n, kind == Kind::read};
  client_.send(h, static_cast<std::uint8_t>(wire::kCommit | (work_.durable ? wire::kDurable : 0)));
  flying_++;
}

// At a fixed rate: when the next transaction should leave.
Time Driver::due() const {
  return started_ + static_cast<Time>(static_cast<double>(next_ - work_.first) / work_.rate * 1e9);
}

void Driver::fill(Time now) {
  if (work_.lasts != 0 && now - started_ >= work_.lasts) end_ = next_;
  if (work_.rate > 0) {
    if (now < next_tick_) return;  // an answer is no reason to send a frame with what is due since the last one
    next_tick_ = now + kTick;
    // The latency counts from when the transaction should have left: a stall delays all that follow it.
    for (Time t; next_ < end_ && flying_ < work_.inflight && (t = due()) <= now;) submit(t);
    return;
  }
  while (next_ < end_ && flying_ < work_.inflight) submit(now);
}

void Driver::check_rows(const client::RequestResult& r, std::uint64_t transaction) {
  client::ResultReader rows(r);
  Error e;
  Bytes image;
  for (std::uint32_t i = 0; rows.next(&e, &image); i++) {
    if (e != Error::ok || !is_row(image, row_of(transaction * work_.per_transaction + i), work_.generation))
      report_.wrong++;
  }
  if (r.results != work_.per_transaction) report_.wrong++;
}

void Driver::drain(Time now) {
  while (const client::RequestResult* r = client_.take()) {
    const Flight f = flights_[r->handle];
    report_.latency.add(now - f.start);
    report_.transactions++;
    report_.operations += work_.per_transaction;
    if (r->error != Error::ok || r->state != wire::TxnState::committed) {
      if (report_.errors++ == 0) report_.first_error = std::string(error_info(r->error).sentence);
    } else if (f.reads && work_.check && work_.kind == Kind::read) {
      check_rows(*r, f.transaction);
    }
    client_.release(r->handle);
    flying_--;
  }
}

// One counting scan after the other, with a filter that half of the rows pass.
void Driver::run_scans(const Work& work) {
  store::FilterWriter filter;
  filter.compare(0, store::Compare::lt, store::Value::of_int(static_cast<std::int64_t>(work.rows / 2)));
  for (std::uint64_t i = 0; i < work.operations; i++) {
    const Time start = os::Loop::now();
    client::ScanOptions o;
    o.filter = std::string(filter.view());
    o.count_only = true;
    const auto s = client_.scans().open(table_.id, o);
    NDB_CHECK(s != client::kNoScan);
    loop_.step(env::Event{});
    while (client_.scans().state(s) == client::ScanState::running) {
      loop_.run_once(100 * kMillisecond);
    }
    report_.rows_scanned += client_.scans().scanned(s);
    report_.operations++;
    report_.transactions++;
    report_.latency.add(os::Loop::now() - start);
    if (client_.scans().state(s) == client::ScanState::failed) {
      report_.errors++;
      report_.first_error = std::string(error_info(client_.scans().error(s)).sentence);
    } else if (client_.scans().rows(s) != work.rows / 2) {
      report_.wrong++;
    }
    client_.scans().close(s);
    loop_.step(env::Event{});
  }
}

// 100 consecutive rows of an index that begins with column a.
void Driver::run_ranges(const Work& work) {
  constexpr std::int64_t kRows = 100;
  const auto indexes = client_.catalog()->table(table_.id)->ordered;
  if (indexes.empty() || work.rows <= kRows) {
    report_.errors++;
    report_.first_error = "ranges need an ordered index and more than 100 rows";
    return;
  }
  const store::SortOrder order(indexes[0], table_.shape);
  client::Scans& scans = client_.scans();
  std::map<client::ScanHandle, Time> running;
  while (report_.operations < work.operations) {
    while (running.size() < work.inflight && report_.operations + running.size() < work.operations) {
      const auto first = static_cast<std::int64_t>(prng_.below(work.rows - kRows));
      client::ScanOptions o{.range = client::RangeOptions()};
      client::set_range(order, {}, {{store::Value::of_int(first)}}, {{store::Value::of_int(first + kRows), false}},
                        &*o.range);
      const client::ScanHandle s = scans.open(table_.id, std::move(o));
      if (s == client::kNoScan) break;
      running[s] = os::Loop::now();
    }
    loop_.step(env::Event{});
    loop_.run_once(100 * kMillisecond);
    report_.operations += std::erase_if(running, [&](const auto& entry) {
      const auto [s, start] = entry;
      Bytes rows;
      for (std::uint32_t count; scans.batch(s, &rows, &count); scans.drop(s)) report_.rows_scanned += count;
      if (scans.state(s) == client::ScanState::running) return false;
      report_.latency.add(os::Loop::now() - start);
      scans.close(s);
      return true;
    });
  }
  report_.wrong = report_.rows_scanned != work.operations * kRows;
}

Result<client::SnapshotId> Driver::open_snapshot() {
  const client::SnapshotId snapshot = client_.snapshots().open();
  loop_.step(env::Event{});
  while (client_.snapshots().opening(snapshot)) loop_.run_once(100 * kMillisecond);
  const Failure failure = client_.snapshots().failure(snapshot);
  if (!failure) return snapshot;
  client_.snapshots().close(snapshot);
  return failure;
}

std::string Driver::check_snapshot(client::SnapshotId snapshot, const Work& work) {
  client::Scans& scans = client_.scans();
  const client::ScanHandle s = scans.open(table_.id, {.snapshot = client_.snapshots().number(snapshot)});
  std::uint64_t right = 0;
  do {
    loop_.step(env::Event{});
    loop_.run_once(kMillisecond);
    Bytes rows;
    for (std::uint32_t count; scans.batch(s, &rows, &count); scans.drop(s)) {
      for (Reader in(rows); in.left() > 0;) {
        const Bytes image = in.bytes32();
        right += is_row(image, load<std::uint32_t>(image.data()), work.generation);
      }
    }
  } while (scans.state(s) == client::ScanState::running);
  const std::string problem = scans.state(s) == client::ScanState::failed    ? Failure{scans.error(s), {}}.sentence()
                              : right != work.rows || right != scans.rows(s) ? "the snapshot has wrong rows"
                                                                             : "";
  scans.close(s);
  client_.snapshots().close(snapshot);
  loop_.step(env::Event{});
  return problem;
}

// With a pause before each, so that it meets the load of others and not the end of the one before.
void Driver::run_snapshots(const Work& work) {
  constexpr Time kPause = 5 * kMillisecond;
  for (; report_.operations < work.operations; report_.operations++) {
    for (const Time until = os::Loop::now() + kPause; os::Loop::now() < until;) loop_.run_once(kPause);
    const Time start = os::Loop::now();
    const auto snapshot = open_snapshot();
    report_.latency.add(os::Loop::now() - start);
    report_.transactions++;
    if (snapshot) client_.snapshots().close(*snapshot);
    if (!snapshot && report_.errors++ == 0) report_.first_error = snapshot.failure().sentence();
    loop_.step(env::Event{});
  }
}

void Driver::warm_up() {
  Work w;
  w.kind = Kind::mix;
  w.read_percent = 100;
  w.rows = 1000;
  w.operations = 64;
  w.check = false;
  run(w);
}

Report Driver::run(const Work& work) {
  work_ = work;
  report_ = Report{};
  stride_ = kStride % work.rows;
  while (stride_ == 0 || std::gcd(stride_, work.rows) != 1) stride_++;
  if (work.kind >= Kind::scan) {
    work.kind == Kind::scan ? run_scans(work) : work.kind == Kind::range ? run_ranges(work) : run_snapshots(work);
    return std::move(report_);
  }
  next_ = work.first;
  end_ = work.first + work.operations / work.per_transaction;
  started_ = os::Loop::now();
  active_ = true;
  loop_.step(env::Event{});
  while (next_ < end_ || flying_ > 0) loop_.run_once(kSecond);
  active_ = false;
  return std::move(report_);
}

}  // namespace bench
