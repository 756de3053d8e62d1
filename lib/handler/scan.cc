#include "handler/scan.h"

#include "handler/row_source.h"

namespace ndb::handler {

struct Scan::State {
  Transaction x;
  std::uint64_t rollbacks = 0;
  std::map<TableId, std::size_t> known;  // so much of client::Transaction::written(), for each table
  client::Table table;
  std::optional<RowSource> rows;
  std::optional<std::pair<client::ScanOptions, Locking>> waiting;  // for the first next(): start() locks no row

  Failure catch_up();
};

// The data nodes know the images: an update brings only a patch, and a cascade changes rows by itself.
Failure Scan::State::catch_up() {
  client::Transaction& owner = x.client();
  if (Failure f = owner.execute()) return f;
  if (std::exchange(rollbacks, owner.rollbacks()) != rollbacks) {
    x.writes().forget_changes();
    known.clear();
  }
  std::vector<std::string> keys;
  for (Reader r(owner.written().substr(known[table.id()])); r.left() > 0;) {
    const TableId id = r.u32();
    if (const Bytes key = r.bytes16(); id == table.id()) keys.emplace_back(key);
  }
  for (std::size_t done = 0; done < keys.size();) {
    for (std::size_t i = done; i < std::min(keys.size(), done + kLockedTogether); i++) {
      if (Failure f = owner.add(wire::Op::read, table, keys[i])) return f;
    }
    const auto remember = [&](Error e, Bytes image) {
      x.writes().remember(table, keys[done++], e == Error::ok ? OwnRows::Row(image) : std::nullopt);
    };
    if (Failure f = owner.execute(remember)) return f;
  }
  known[table.id()] = owner.written().size();
  return {};
}

Scan::Scan(client::Cluster& cluster, client::Transaction& x) : state_(std::make_unique<State>()) {
  state_->x.attach(cluster);
  state_->x.follow(x);
}
Scan::Scan(Scan&&) noexcept = default;
Scan& Scan::operator=(Scan&&) noexcept = default;
Scan::~Scan() = default;

Failure Scan::start(const client::Table& table, client::ScanOptions options, Locking locking) {
  State& s = *state_;
  s.rows.reset();
  s.waiting.reset();
  if (options.count_only || options.summary)
    return {Error::illegal_change, "a scan in a transaction returns rows, and neither a count nor a summary"};
  if (const auto filter = store::Filter::parse(options.filter, table.shape()); !filter) return filter.failure();
  s.table = table;
  s.x.set_options({});
  s.x.follow(s.x.client());  // its level may give each scan another moment
  if (s.x.options().isolation == client::Isolation::serializable && locking.lock == client::Lock::none)
    locking.lock = client::Lock::shared;
  if (!s.x.reads_moments() && locking.lock == client::Lock::none && options.stable)
    s.x.set_options({.isolation = client::Isolation::read_committed});  // so it sees each commit whole
  if (Failure f = s.catch_up()) return f;
  s.waiting.emplace(std::move(options), locking);
  return {};
}

Result<bool> Scan::next(Bytes* image) {
  State& s = *state_;
  Failure f;
  if (auto first = std::exchange(s.waiting, {})) {
    f = s.rows.emplace(s.x, s.table, first->second).scan(std::move(first->first), true);
  } else if (s.rows) {
    f = s.rows->next();
  }
  if (f) return f;
  if (!s.rows || s.rows->at_end()) return false;
  *image = s.rows->image();
  return true;
}

}  // namespace ndb::handler
