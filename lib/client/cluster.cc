#include "client/cluster.h"

#include "base/text.h"
#include "client/core.h"
#include "client/reads/leased_read.h"
#include "client/reads/snapshot.h"
#include "client/reads/table_lock_wait.h"
#include "client/replaced_columns.h"
#include "client/retry.h"
#include "meta/declared.h"
#include "meta/rights.h"
#include "store/domain.h"
#include "wire/access.h"

namespace ndb::client {

Result<std::shared_ptr<Cluster>> Cluster::connect(ClientOptions options, const MakeHost& make_host, Time timeout) {
  auto core = std::make_shared<detail::Core>(std::move(options), make_host);
  const Time deadline = deadline_after(core->now(), timeout);
  std::string trouble;
  const auto connected = [&] {
    trouble = core->machine().trouble();
    return core->machine().catalog() != nullptr || wire::denies_access(trouble);
  };
  bool ok = core->wait(deadline, connected);
  // An attempt that has not failed by now still looks its host up, and the first name server is down.
  constexpr Time kSecondNameServer = 6 * kSecond;
  if (!ok && trouble.empty() && timeout > limits::kConnectTimeout)
    ok = core->wait(deadline + kSecondNameServer, connected);
  if (wire::denies_access(trouble)) return Failure{Error::not_authorised, trouble};
  if (!ok) return Failure{Error::unreachable, trouble.empty() ? "nobody answers" : trouble};
  core->with([](ClientMachine& m) { m.follow_rebuilds(!m.options().replays); });
  return std::shared_ptr<Cluster>(new Cluster(std::move(core)));
}

bool Table::stores_row(wire::Op op) { return op >= wire::Op::insert && op != wire::Op::remove; }

Cluster::~Cluster() = default;

bool Cluster::inherited() const { return core_->inherited(); }

std::shared_ptr<const meta::Catalog> Cluster::catalog() const {
  std::shared_ptr<const meta::Catalog> c;
  core_->with([&](ClientMachine& m) { c = m.catalog(); });
  return c;
}

// One on this host, if there is any. Clients spread evenly over equally good ones.
TableId Cluster::nearest_copy(const meta::Catalog& c, const meta::Table& t) const {
  const ClientOptions& options = core_->machine().options();
  std::vector<TableId> near = t.copies;
  std::erase_if(near, [&](TableId id) {
    return options.is_local == nullptr || std::ranges::none_of(c.group(c.home({id, 0}))->members, [&](NodeId n) {
             return options.is_local(c.node(n)->address);
           });
  });
  if (near.empty()) near = t.copies;
  return near[options.seed % near.size()];
}

Result<std::vector<std::string>> Cluster::read_keys(const Table& t, std::span<const std::string> keys) {
  std::vector<std::string> images;
  const Failure failure = run([&](Transaction& x) {
    images.clear();
    for (const std::string& key : keys) {
      if (Failure f = x.add(wire::Op::read, t, key)) return f;
    }
    return keys.empty() ? Failure{} : x.send(wire::kCommit, [&](Error, Bytes image) { images.emplace_back(image); });
  });
  if (failure) return failure.error == Error::outcome_unknown ? Failure{Error::node_failure, {}} : failure;
  return images;
}

void Cluster::act_for_sql_server() {
  core_->with([](ClientMachine& m) { m.act_for_sql_server(); });
  follow_rebuilds(false);
}

void Cluster::cache_rows(std::size_t (*bytes)()) { core_->row_cache_bytes = bytes; }

void Cluster::follow_rebuilds(bool on) {
  core_->with([&](ClientMachine& m) { m.follow_rebuilds(on); });
}

void Cluster::name_users(void (*name)(wire::SqlUser&)) {
  core_->with([&](ClientMachine&) { core_->name_user = name; });
}

const ClientOptions& Cluster::options() const { return core_->machine().options(); }

std::size_t Cluster::serving_nodes() const {
  std::size_t nodes = 0;
  core_->with([&](ClientMachine& m) { nodes = m.serving_nodes(); });
  return nodes;
}

void Cluster::interrupt_when(bool (*interrupted)()) {
  core_->with([&](ClientMachine&) { core_->interrupted = interrupted; });
}

void Cluster::limit_lock_waits(Time (*timeout)()) {
  core_->with([&](ClientMachine&) { core_->lock_wait_timeout = timeout; });
}

std::optional<bool> Cluster::may_write(const Table& t) {
  const auto known = catalog();
  const meta::Table* table = known->table(t.id());
  if (table != nullptr && table->owner != 0) table = known->table(table->owner);
  if (table == nullptr) return std::nullopt;
  std::shared_ptr<const env::Identity> rights;
  const auto copy_rights = [&](ClientMachine& m) { rights = m.rights(); };
  core_->with(copy_rights);
  if (rights == nullptr) {
    // No link to a data node is open yet. Any call opens one, and this call needs no right.
    (void)call({known->primary({table->id, 0}), 0, wire::Type::table_users, std::string(sizeof(std::uint64_t), '\0')});
    core_->with(copy_rights);
  }
  if (rights == nullptr) return std::nullopt;
  return meta::has_right(*rights, env::Right::write, *table);
}

void Cluster::announce_waits(void (*announce)(bool)) {
  core_->with([&](ClientMachine&) { core_->announce_wait = announce; });
}

Failure Cluster::open_table(const meta::Catalog& c, TableId id, Table* t) const {
  const auto* found = c.tables.pointer(id);
  if (found == nullptr) return {Error::no_such_table, {}};
  t->definition_ = *found;
  auto shape = store::RowShape::make(*t->definition_);
  if (!shape) return shape.failure();
  t->shape_ = std::make_shared<store::RowShape>(std::move(*shape));
  t->has_filled_columns_ = std::ranges::any_of(t->definition_->columns, [](const meta::Column& column) {
    return column.hidden || column.now_on_update || store::is_restricted(column) || is_dropped(column);
  });
  if (!t->definition_->server_rule.empty())
    core_->with([&](ClientMachine& m) { t->guarded_ = !m.options().replays && !m.acts_for_sql_server(); });
  for (const meta::OrderedIndex& i : t->definition_->ordered)
    t->orders_.push_back(std::make_shared<store::SortOrder>(i, *t->shape_));
  for (const meta::UniqueIndex& u : t->definition_->unique) {
    if (Failure f = open_table(c, u.table, &t->unique_.emplace_back())) return f;
  }
  for (const meta::FullTextIndex& i : t->definition_->fulltext) {
    if (Failure f = open_table(c, i.table, &t->fulltext_.emplace_back())) return f;
  }
  const meta::Table& d = *t->definition_;
  if (Failure f = d.side == 0 ? Failure{} : open_table(c, d.side, (t->side_ = std::make_shared<Table>()).get()))
    return f;
  return d.copies.empty() ? Failure{}
                          : open_table(c, nearest_copy(c, d), (t->near_copy_ = std::make_shared<Table>()).get());
}

Table Cluster::directory(const Table& t, std::uint64_t index) const {
  const auto known = catalog();
  const meta::Table* owner = known->table(t.id());
  const meta::OrderedIndex* found = owner == nullptr ? nullptr : owner->ordered_index(index);
  Table table;
  if (found == nullptr || !found->has_directory() || open_table(*known, found->directory, &table)) return {};
  return table;
}

void Cluster::refresh() {
  for (int i = 0; i < 2; i++) {  // the first answer may be to an earlier question, or from a node that lags
    std::uint64_t answers = 0;
    core_->with([&](ClientMachine& m) {
      answers = m.counts().catalog_answers;
      m.refresh();
    });
    core_->wait(core_->now() + kSecond / 2, [&] { return core_->machine().counts().catalog_answers > answers; });
  }
}

bool Cluster::misses_a_node() const {
  bool misses = false;
  core_->with([&](ClientMachine& m) { misses = m.misses_a_node(); });
  return misses;
}

Result<Table> Cluster::table(std::string_view name) {
  if (catalog()->table(name) != nullptr) refresh();
  return known_table(name);
}

Result<Table> Cluster::known_table(std::string_view name) {
  for (bool asked = false;; asked = true) {
    auto c = catalog();
    if (const meta::Table* found = c->table(name)) {
      Table t;
      if (Failure f = open_table(*c, found->id, &t)) return f;
      return t;
    }
    if (asked) return Failure{Error::no_such_table, "no such table: '" + std::string(name) + "'"};
    refresh();
  }
}

Failure Cluster::wait_for(Version version, Time timeout) {
  const Time deadline = deadline_after(core_->now(), timeout);
  // A node that lacks a committed version usually gets it with its next message.
  for (Time pause = kMillisecond / 2;; pause = std::min(2 * pause, 20 * kMillisecond)) {
    core_->with([](ClientMachine& m) { m.refresh(); });
    const Time soon = std::min(deadline, core_->now() + pause);
    if (core_->wait(soon, [&] { return core_->machine().catalog()->version >= version; })) return {};
    if (core_->now() >= deadline) {
      return {Error::timed_out, fmt::format("version {} of the catalog did not arrive", version)};
    }
  }
}

Result<bool> Cluster::read(const Table& t, Bytes key, std::string* image) { return read_row(t, key, image, 0); }

Result<bool> Cluster::read_settled(const Table& t, Bytes key, std::string* image) {
  return detail::read_leased(*core_, t, key, 0, image, [&] { return read_row(t, key, image, wire::kSettled); });
}

Result<bool> Cluster::read_row(const Table& t, Bytes key, std::string* image, std::uint8_t flags) {
  const auto copy_serves = [&] { return catalog()->primary({t.near_copy_->id(), 0}) != 0; };
  if (t.near_copy_ && copy_serves()) {
    auto found = read_row(*t.near_copy_, key, image, flags);
    if (found.ok() || (found.error() != Error::no_such_table && copy_serves())) return found;
  }
  return detail::read_when_unlocked(*core_, *this, [&]() -> Result<bool> {
    Transaction x = begin();
    if (Failure f = x.add(wire::Op::read, t, key, {}, flags)) return f;
    bool found = false;
    Failure failed = x.send(wire::kCommit, [&](Error e, Bytes row) {
      found = e == Error::ok;
      if (found) image->assign(row);
    });
    if (failed && failed.error != Error::no_such_row) return failed;
    return found;
  });
}

Transaction Cluster::begin() { return Transaction(core_); }

Transaction Cluster::begin(const TransactionOptions& options) {
  constexpr Time kLockWait = 50 * kSecond;
  Transaction x(core_);
  const bool is_default = options.isolation == Isolation::read_uncommitted && !options.lock_wait;
  if (is_default) return x;
  x.isolation_ = options.isolation;
  x.lock_wait_ = std::max<Time>(options.lock_wait.value_or(kLockWait), 0);
  return x;
}

Failure Cluster::run(const std::function<Failure(Transaction&)>& f, Time patience) { return run({}, f, patience); }

Failure Cluster::run(const TransactionOptions& options, const std::function<Failure(Transaction&)>& f, Time patience) {
  Retry retry(*this, patience);
  retry.all_temporary().obey_lock_wait_timeout().start_now();
  return retry.run([&] {
    Transaction t = begin(options);
    t.is_retried_ = true;
    Failure failure = f(t);
    if (!failure && t.open()) failure = t.commit();
    if (t.failure_ && (!failure || failure.error == Error::txn_aborted)) failure = t.failure_;  // f has overlooked it
    t.abort();
    return failure;
  });
}

Batch Cluster::batch() { return Batch(core_); }

Result<Scan> Cluster::scan(const Table& t, ScanOptions options) {
  const bool reads_stored_rows = options.summary || options.flags != 0;  // which no snapshot has
  if (!options.stable || reads_stored_rows) return scan_fragments(t, std::move(options));
  auto own = std::make_shared<Snapshot>(snapshot_on_demand());
  Result<Scan> s = own->scan(t, std::move(options));
  if (s) s->snapshot_ = std::move(own);
  return s;
}

Result<Scan> Cluster::scan_fragments(const Table& t, ScanOptions options) {
  Scan s(core_);
  s.table_ = t.id();
  Failure outdated;
  core_->with([&](ClientMachine& m) {
    outdated = check_replaced_columns(t, m);
    if (outdated) return;
    s.scan_ = m.scans().open(t.id(), std::move(options));
  });
  if (outdated) return outdated;
  // One stays free: a write that searches for children would wait for a scan that only its own thread can close.
  constexpr std::uint32_t kCapacity = limits::kClientWideScansMax;
  if (s.scan_ >= kCapacity)
    return Failure{Error::too_many_open, fmt::format("too many open scans: a connection can have {}", kCapacity)};
  return s;
}

Result<std::uint64_t> Cluster::count(const Table& t, std::string filter) {
  Retry retry(*this);
  retry.also(Remedy::restart_snapshot).start_now();
  for (;; retry.pause()) {
    Result<std::uint64_t> rows = snapshot_on_demand().count(t, filter);
    if (rows.error() == Error::snapshot_table_changed && catalog()->table(t.id()) == nullptr)
      return Error::no_such_table;
    if (!retry.allows(rows.failure())) return rows;
  }
}

Result<std::uint64_t> Cluster::count_fragments(const Table& t, ScanOptions options) {
  options.count_only = true;
  auto s = scan_fragments(t, std::move(options));
  if (!s) return s.failure();
  Bytes nothing;
  auto more = s->next(&nothing);
  if (!more) return more.failure();
  std::uint64_t rows = 0;
  core_->with([&](ClientMachine& m) { rows = m.scans().rows(s->scan_); });
  return rows;
}

Time Cluster::now() const { return core_->now(); }

void Cluster::sleep(Time d) {
  core_->wait(deadline_after(core_->now(), d), [] { return false; });
}

ClientCounts Cluster::counts() const {
  ClientCounts c;
  core_->with([&](ClientMachine& m) {
    c = m.counts();
    c.sent += core_->counter_calls;
    c.scan_waits += core_->scan_waits;
  });
  return c;
}

}  // namespace ndb::client
