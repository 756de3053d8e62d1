#include "snapshot_reader.h"

#include <algorithm>

#include "base/text.h"
#include "store/filter.h"
#include "txn/commit/operation_input.h"

namespace ndb::simtest {
namespace {

// In all hidden tables. REQUIRES: no indexed text is stored in parts.
std::vector<client::DerivedRow> rows_derived_from(const client::TableRules& rules, Bytes image) {
  std::vector<client::DerivedRow> rows = rules.derive(image);
  client::Derivation words;
  for (const client::WordRows& index : rules.words) index.change(rules.shape, {}, image, {}, words);
  Bytes operations = words.inserts.view(), key, payload;
  for (wire::Operation op{}; txn::next_operation(operations, &op, &key, &payload);) {
    client::DerivedRow& row = rows.emplace_back();
    row.name.table = op.table;
    row.name.hash = op.hash;
    row.name.key = key;
    row.image = payload;
  }
  return rows;
}

}  // namespace

SnapshotReader::SnapshotReader(ClusterRun& run, Law law, std::uint64_t number)
    : run_(run), law_(std::move(law)), prng_(run.world.seed() ^ (0x736e6170u + number)) {
  process_ = run.cluster.add_client(*this, kClientLimit);
  run.world.start(process_);
}

void SnapshotReader::finish() {
  if (run_.world.failed()) return;
  finishing_ = true;
  if (!run_.world.run_until([&] { return finished_; }, kRecoveryLimit))
    run_.world.fail("no snapshot succeeds in the quiet");
}

std::string SnapshotReader::note() const { return fmt::format("snapshots: {} whole, {} failed", whole_, failed_); }

void SnapshotReader::lost() {
  snapshot_ = 0;
  next_ = 0;
  readings_.clear();
  expected_.clear();
  scan_.reset();
  read_.reset();
  rules_.reset();
  catalog_.reset();
}

Time SnapshotReader::act(Time now, client::ClientMachine& m) {
  if (finished_) return kNever;
  const bool has_opened = snapshot_ != 0 && catalog_ == nullptr && !m.snapshots().opening(snapshot_);
  if (now < next_ && !has_opened) return next_;
  advance(m);
  // Some snapshots are read at once, to meet the commits that were under way when they began.
  if (has_opened && snapshot_ != 0 && (brief_ || prng_.chance(0.5))) advance(m);
  const std::uint64_t pause_ms = snapshot_ == 0 && !brief_ ? 200 : prng_.chance(0.02) && !run_.quiet ? 1500 : 12;
  return next_ = now + static_cast<Time>(1 + prng_.below(pause_ms)) * kMillisecond;
}

void SnapshotReader::advance(client::ClientMachine& m) {
  if (snapshot_ == 0) {
    if (!m.catalog() || m.catalog()->table("t") == nullptr) return m.refresh();
    if (run_.quiet && !finishing_) return;
    if (law_.opening) law_.opening();
    snapshot_ = prng_.chance(0.5) ? m.snapshots().propose() : m.snapshots().open();
  } else if (catalog_ == nullptr) {
    if (m.snapshots().opening(snapshot_)) return;
    if (const Failure& f = m.snapshots().failure(snapshot_)) return end(m, f.error);
    if (law_.opened) law_.opened();
    catalog_ = m.catalog();
    looks_left_ = 0;
    if (!law_.broken && prng_.chance(0.5)) looks_left_ = prng_.below(60);
    await_change(m);
  } else if (!rules_) {
    await_change(m);
  } else if (!scan_ && !read_) {
    start(readings_.front(), m);
  } else if (const std::optional<Error> e = collect(readings_.front(), m)) {
    if (*e != Error::ok) return end(m, *e);
    if (const std::string wrong = broken(readings_.front()); !wrong.empty())
      run_.world.fail(fmt::format("in the snapshot of epoch {}, {}", m.snapshots().epoch(snapshot_), wrong));
    readings_.pop_front();
    readings_.empty() ? end(m, Error::ok) : start(readings_.front(), m);
  }
}

void SnapshotReader::await_change(client::ClientMachine& m) {
  if (looks_left_ == 0 || !same_definition(*catalog_->table("t"), *m.catalog()->table("t"))) return plan(m);
  looks_left_--;
  m.refresh();
}

void SnapshotReader::end(client::ClientMachine& m, Error e) {
  if (e != Error::ok && !is_temporary(e))
    run_.world.fail("a snapshot has failed for good: " + std::string(error_info(e).sentence));
  (e == Error::ok ? whole_ : failed_)++;
  finished_ = finishing_ && e == Error::ok;
  m.snapshots().close(snapshot_);
  lost();
}

// ---- what is read

void SnapshotReader::plan(const client::ClientMachine& m) {
  catalog_ = m.catalog();
  const meta::Table& t = rules_.emplace(*catalog_, *catalog_->table("t")).table;
  readings_.push_back({"a scan", t.id, client::ScanOptions{}});
  brief_ = law_.broken && !finishing_ && prng_.chance(0.8);
  if (brief_) return;
  readings_.push_back({"reading by key", t.id});
  client::ScanOptions filtered{.count_only = prng_.chance(0.5)};
  const std::uint64_t below = prng_.chance(0.3) ? UINT64_MAX : prng_.below(prng_.chance(0.5) ? 1000 : 100);
  if (below != UINT64_MAX)
    filtered.filter = store::FilterWriter().compare(1, store::Compare::lt, store::Value::of_uint(below)).view();
  readings_.push_back({"a filter or a count", t.id, filtered, [this, below](Bytes image) {
                         const store::Value v = rules_->shape.get(image, 1);
                         return below == UINT64_MAX || (!v.is_null() && v.u < below);
                       }});
  for (meta::OrderedIndex index : t.ordered) {
    // As a client from before a conversion asks. The snapshot may be older than that order's tree.
    if (!run_.quiet && catalog_->version % 4 == 0) index.id &= ~meta::OrderedIndex::kByKey;
    if (index.ready) plan_range(index);
  }
  for (const TableId hidden : t.hidden()) {
    if (hidden == t.side) continue;
    const std::string& name = catalog_->table(hidden)->name;
    readings_.push_back({"reading " + name + " by key", hidden});
    if (prng_.chance(0.5)) readings_.push_back({"a scan of " + name, hidden, client::ScanOptions{}});
  }
}

void SnapshotReader::plan_range(const meta::OrderedIndex& index, Bytes like) {
  const auto order = std::make_shared<store::SortOrder>(index, rules_->shape);
  client::RangeOptions range{.index = index.id, .first = {}, .last = {}, .descending = prng_.chance(0.5)};
  if (store::SortBuffer buffer; !like.empty())
    range.first = range.last = order->beginning(like, prng_.between(1, order->columns()), buffer);
  else if (index.parts[0].column == 1 && prng_.chance(0.5))
    order->append(0, store::Value::of_uint(prng_.below(1000)), prng_.chance(0.5) ? &range.first : &range.last);
  const auto matches = [order, range](Bytes image) {
    store::SortBuffer buffer;
    const Bytes key = order->sort_key(image, buffer);
    return !store::SortPlace{range.first, false}.follows(key) && store::SortPlace{range.last, true}.follows(key);
  };
  readings_.push_back(
      {"a range of " + index.name, rules_->table.id, client::ScanOptions{.range = range}, matches, order});
}

void SnapshotReader::plan_equalities(const std::vector<std::string>& rows) {
  for (const meta::OrderedIndex& index : catalog_->table("t")->ordered) {
    for (int i = 0; i < 4 && index.global && index.ready && !rows.empty(); i++)
      plan_range(index, rows[prng_.below(rows.size())]);
  }
}

void SnapshotReader::start(Reading& r, client::ClientMachine& m) {
  if (r.scan) {
    r.scan->snapshot = m.snapshots().number(snapshot_);
    r.scan->batch_rows = static_cast<std::uint16_t>(prng_.chance(0.5) ? 0 : prng_.between(3, 60));
    scan_ = m.scans().open(r.table, *r.scan);
    return;
  }
  std::vector<client::Snapshots::Key> keys;
  for (const client::RowName& name : keys_[r.table]) keys.push_back({name.hash, name.key});
  read_ = m.snapshots().read(snapshot_, r.table, std::move(keys));
}

std::optional<Error> SnapshotReader::collect(Reading& r, client::ClientMachine& m) {
  if (read_) {
    if (!m.snapshots().answered(*read_)) return std::nullopt;
    auto images = m.snapshots().take(*read_);
    read_.reset();
    r.found = images.value_or();
    std::erase(r.found, "");
    return images.error();
  }
  const client::ScanHandle scan = scan_.value_or(client::kNoScan);
  client::Scans& scans = m.scans();
  Bytes batch;
  for (std::uint32_t rows = 0; scans.batch(scan, &batch, &rows); scans.drop(scan)) {
    for (Reader in(batch); in.left() > 0;) r.found.emplace_back(in.bytes32());
  }
  if (scans.state(scan) == client::ScanState::running) return std::nullopt;
  const Error e = scans.state(scan) == client::ScanState::failed ? scans.error(scan) : Error::ok;
  r.count = scans.rows(scan);
  scans.close(scan);
  scan_.reset();
  return e;
}

// ---- the laws

std::string SnapshotReader::broken(const Reading& r) {
  const Rows found(r.found.begin(), r.found.end());
  if (expected_.empty() && rules_) {
    expected_[r.table] = found;
    for (const std::string& image : found) {
      keys_[r.table].insert(rules_->name_of(image));
      for (const client::DerivedRow& row : rows_derived_from(*rules_, image)) {
        expected_[row.name.table].insert(row.image);
        keys_[row.name.table].insert(row.name);
      }
    }
    plan_equalities(r.found);
    if (law_.incomplete) return law_.incomplete(rules_->shape, found);
    return law_.broken ? law_.broken(found) : "";
  }
  Rows expected = expected_[r.table];
  std::erase_if(expected, [&](const std::string& image) { return !r.matches(image); });
  const bool counts = r.scan && r.scan->count_only;
  if (counts ? r.count != expected.size() : found != expected) {
    return fmt::format("{} gives {} rows that are not the {} which follow from the first scan", r.what,
                       counts ? r.count : found.size(), expected.size());
  }
  const bool descending = r.scan && r.scan->range && r.scan->range->descending;
  const auto precedes = [&](Bytes a, Bytes b) {
    store::SortBuffer of_a, of_b;
    return r.order->sort_key(descending ? b : a, of_a) < r.order->sort_key(descending ? a : b, of_b);
  };
  return r.order == nullptr || std::ranges::is_sorted(r.found, precedes) ? "" : r.what + " is out of order";
}

}  // namespace ndb::simtest
