#include "replay/applier.h"

#include <set>
#include <unordered_set>
#include <utility>

#include "base/text.h"
#include "admin/schema.h"
#include "replay/followed_databases.h"
#include "store/long_value.h"
#include "text/table.h"

namespace ndb::apply {

namespace {
constexpr std::size_t kTransactionOperations = 16384, kTransactionBytes = 4u << 20;
constexpr std::size_t kRequestRows = 1024;
constexpr Time kPatience = 600 * kSecond;  // with temporary errors

// Whether the source applies the changes of this cluster. It no longer does if its backup has brought its last
// position here: the two have changed their roles.
bool follows(const Line& start, const std::string& own, const std::vector<replay::StatusRow>& rows) {
  const auto i = static_cast<std::size_t>(std::ranges::find(start.follows, own) - start.follows.begin());
  return i < start.follows.size() && std::ranges::none_of(rows, [&](const replay::StatusRow& r) {
           return r.source == own && r.table.empty() && i < start.positions.size() &&
                  std::to_string(r.number) == start.positions[i];
         });
}
}  // namespace

// The source may follow a cluster, too. What it has set aside may yet be renamed, so it stays until it is dropped.
Failure Applier::take(const Line& line) {
  if (!line.table.starts_with(kReplaced) && !line.table.starts_with(kRetired)) return take_line(line);
  if (resolves_conflicts_) return {};  // it follows no renames, and the other direction would bring the table back
  // Each cluster of a chain adds a prefix, so that its own tables and those of its source keep apart.
  const std::string name = kRetired + std::string(line.table.substr(line.table.find('_') + 1));
  Line retired = line;
  retired.table = name;
  if (line.operation != "drop") return take_line(retired);
  if (!source_ids_.contains(name) || source_ids_[name] != line.id) return {};
  const Failure f = commit();
  return f ? f : set_aside(name);
}

Failure Applier::take_line(const Line& line) {
  if (line.operation == "start") return start(line);
  if (position_.source.empty())
    return {Error::bad_message, "the input does not begin with the first line of ndb-changes"};
  if (line.operation == "table") return define(line);
  if (line.operation == "database") return define_database(line);
  if (numbers_ && line.operation == "epoch") {
    if (Failure f = numbers_->end_epoch(line)) return f;
  }
  if (line.epoch == 0) return {Error::bad_message, "it has no epoch"};
  if (line.epoch <= read_.number || (line.applied && resolves_conflicts_)) return {};
  if (line.operation == "epoch") {
    for (; complete_ < rows_.size(); complete_++) rows_[complete_].time_ms = line.time_ms;
    read_ = {position_.source, "", line.epoch, line.time_ms, line.durable};
    return drop_replaced();
  } else if (line.operation == "insert" || line.operation == "update" || line.operation == "delete") {
    if (dropped_here_.contains(line.table)) {
      return {
          Error::feed_gap,
          resolves_conflicts_
              ? fmt::format(
                    "table '{}' was dropped or renamed here; do so in the source, too, and start both directions again",
                    line.table)
              : fmt::format("table '{}' was dropped here, so its earlier rows are missing; begin again "
                            "with a backup, or name the other tables with ndb-changes --table",
                            line.table)};
    }
    const auto target = targets_.find(line.table);
    // The counter of a column that is no longer AUTO_INCREMENT.
    if (target == targets_.end() && line.table.ends_with(meta::kSideSuffix) &&
        targets_.contains(line.table.substr(0, line.table.size() - meta::kSideSuffix.size())))
      return {};
    if (target == targets_.end())
      return {Error::bad_message, fmt::format("no line has defined table '{}'", line.table)};
    return take_row(line, target->second);
  } else if (line.operation != "drop" && line.operation != "drop_database") {
    return {Error::bad_message, fmt::format("the operation '{}' is not known", line.operation)};
  }
  return {};
}

Failure Applier::take_row(const Line& line, Target& target) {
  Row& row = rows_.emplace_back(Row{{}, &target});
  if (Failure f = target.convert(line, &row); f || !resolves_conflicts_) return f;
  const meta::Table& t = target.table().definition();
  row.shown = line.key;
  row.counter = t.purpose == meta::Purpose::side && row.key == store::side_key(0, 0) && !row.image.empty();
  if (line.operation == "insert") numbers_->note_insert(t);
  return {};
}

Failure Applier::start(const Line& line) {
  const std::string own = hex(cluster_.catalog()->cluster_id);
  if (line.cluster.size() != own.size()) return {Error::bad_message, "it names no cluster"};
  if (line.cluster == own)
    return {Error::wrong_cluster, "these changes come from the cluster that they would be applied to"};
  if (Failure f = commit()) return f;
  rows_.clear();  // an earlier ndb-changes ended within an epoch
  if (Failure f = status_.create(tool_)) return f;
  const auto rows = status_.read();
  if (!rows) return rows.failure();
  position_ = {std::string(line.cluster)};
  source_ids_.clear();
  source_columns_.clear();
  local_ids_.clear();
  goal_ = replay::StatusTable::goal(*rows, position_.source);
  for (const replay::StatusRow& row : *rows) {
    if (row.source != line.cluster) continue;
    if (row.table.empty()) position_ = row;
    if (row.table.empty() || row.number == 0) continue;
    source_ids_[row.table] = row.number;
    source_columns_[row.number] = row.durable;
    local_ids_[row.number] = row.time_ms;
  }
  if (!resolves_conflicts_ && follows(line, own, *rows)) {
    return {Error::wrong_cluster,
            "the source follows this cluster, so its changes would undo newer ones here; use "
            "--conflicts=last-epoch-wins in both directions, or restore its backup into a new cluster"};
  }
  read_ = position_;
  if (position_.number != 0 && line.epoch > position_.number) {
    return {
        Error::feed_gap,
        fmt::format("the input begins after epoch {}, but this cluster is at epoch {}; run ndb-changes with --from={}",
                    line.epoch, position_.number, position_.number)};
  }
  const auto is_other_position = [&](const replay::StatusRow& r) { return r.table.empty() && r.number == line.epoch; };
  if (position_.number == 0 && line.epoch != 0 && std::ranges::any_of(*rows, is_other_position)) {
    return {Error::feed_gap,
            fmt::format("the input begins after epoch {}, which is the position of another source; for a new source, "
                        "run ndb-changes without --from, or begin with its backup",
                        line.epoch)};
  }
  if (position_.number == 0 && line.epoch != 0)
    tool_.note(fmt::format("warning: rows from before epoch {} are copied only by a restore", line.epoch + 1));
  if (Failure f = status_.choose(position_.source, line.tables, position_.number != 0)) return f;
  if (!resolves_conflicts_) return {};
  const auto restored = status_.restores();
  if (!restored) return restored.failure();
  numbers_.emplace(tool_, cluster_, line);
  local_.emplace(cluster_, position_.local_epoch, *restored, own > line.cluster);
  return revise(tool_, cluster_, meta::kApplyStatus, 1);  // from now on, new tables get revisions
}

// ---- tables

// A recording may repeat an old collation, and a cluster that follows this one echoes it.
Failure Applier::define_database(const Line& line) {
  const auto found = meta::collation_named(line.collation);
  if (!found) return found.failure();
  return follow_database(tool_, cluster_, {std::string(line.database), found->collation},
                         !resolves_conflicts_ && line.epoch > position_.number);
}

Failure Applier::define(const Line& line) {
  auto parsed = text::parse_table(line.definition, true);
  if (!parsed) return parsed.failure();
  const std::string name = parsed->table.name = line.table;
  if (!resolves_conflicts_) parsed->table.revision = 0;
  if (Failure f = commit()) return f;
  if (Failure f = cluster_.run([&](client::Transaction& x) { return check_position(x); }, kPatience)) return f;
  const auto recorded = [&](std::uint64_t id) {
    return std::ranges::any_of(source_ids_, [&](const auto& t) { return t.second == id; });
  };
  const bool known = recorded(line.id);
  const bool rebuilt = !known && recorded(line.former_id);
  // A recording may repeat old definitions; they must not undo newer ones.
  if (line.epoch <= position_.number && source_ids_.contains(name)) {
    const auto here = cluster_.table(name);
    const bool by_names = here && (here->definition().revision == 0 || parsed->table.revision == 0);
    if ((source_ids_[name] > line.id && (!known || line.current < position_.number)) ||
        (source_ids_[name] == line.id && by_names && is_outdated(parsed->table, here->definition())))
      return {};
  }
  // A repeated definition of its former version has made an empty table.
  const bool surplus = known && source_ids_.contains(name) && source_ids_[name] == line.former_id;
  if (Failure f = surplus && !resolves_conflicts_ ? set_aside(name) : Failure{}) return f;
  const std::uint64_t id = rebuilt ? line.former_id : line.id;
  if (Failure f = resolves_conflicts_ ? notice_rename(name, id) : Failure{}) return f;
  const bool in_place = source_ids_.contains(name) && source_ids_[name] == id;
  if (resolves_conflicts_ && !in_place && (source_ids_.contains(name) || recorded(id)))
    tool_.note(fmt::format(
        "warning: the source has truncated, replaced or renamed table '{}'; unless you have, do so here, too", name));
  if (Failure f = in_place || resolves_conflicts_ ? Failure{} : make_room(parsed->table, id)) return f;
  if (was_dropped_here(name, id)) return known ? Failure{} : record_tables({{name, line.id}}, false);
  if (Failure f = numbers_ ? numbers_->admit(parsed->table) : Failure{}) return f;
  if (Failure f = follow_place(tool_, cluster_, parsed->table, in_place)) return f;
  Target& target = targets_[name];
  if (Failure f = follow(line, parsed->table, known, rebuilt, in_place)) return f;
  if (const client::Table& t = target.table(); t.definition().side != 0) {
    if (resolves_conflicts_ && t.definition().has_long_values() &&
        !targets_.contains(name + std::string(meta::kSideSuffix)))
      tool_.note(fmt::format("warning: table '{}' has long values; write to it in one cluster only", name));
    if (Failure f = targets_[name + std::string(meta::kSideSuffix)].use(t.side())) return f;
  }
  const std::size_t columns = std::max(source_columns_[line.id], parsed->table.columns.size());
  const bool wider = std::exchange(source_columns_[line.id], columns) != columns && !resolves_conflicts_;
  return known && !wider ? Failure{} : record_tables({{name, line.id}}, known);
}

// Makes the table here like that of the source.
Failure Applier::follow(const Line& line, const meta::Table& source, bool known, bool rebuilt, bool in_place) {
  const Mode mode = resolves_conflicts_ ? Mode::two_way : Mode::strict;
  std::optional<meta::Table> former;
  if (!known && line.former_id != 0) {
    const auto parsed = text::parse_table(line.former, true);
    if (!parsed) return parsed.failure();
    former = parsed->table;
    if (!resolves_conflicts_) former->revision = 0;
  }
  Target& target = targets_[source.name];
  if (source.revision != 0) {
    const auto done = target.open_by_revision(tool_, cluster_, source, former ? &*former : nullptr, in_place);
    if (!done || *done) return done.failure();
  }
  if (former) {  // without an id, the table comes from a backup, which may be older than the rebuild
    const auto before =
        rebuilt && !resolves_conflicts_ ? status_.begin_rebuild(position_.source, source.name, line.id) : TableId{0};
    if (Failure f = before ? rebuild(tool_, cluster_, *former, source, *before, mode) : before.failure()) return f;
  }
  if (Failure f = resolves_conflicts_ ? Failure{} : check_new_columns(cluster_, source, source_columns_[line.id]))
    return f;
  if (Failure f = target.open(tool_, cluster_, source, mode)) return f;
  const auto place = [&](const meta::Column& c) { return target.table().column(c.name); };
  if (std::ranges::is_sorted(source.columns, {}, place)) return {};
  if (!resolves_conflicts_) return other_order(source.name);
  tool_.note("warning: " + other_order(source.name).text);
  return {};
}

// When two clusters write to each other, the operator renames a table in both.
Failure Applier::notice_rename(const std::string& name, std::uint64_t id) {
  const auto old = std::ranges::find_if(source_ids_, [&](const auto& t) { return t.second == id; });
  if (old == source_ids_.end() || old->first == name) return {};
  const std::string old_name = old->first;
  const std::uint64_t displaced = source_ids_.contains(name) ? source_ids_[name] : 0;
  const auto here = cluster_.table(name);
  const bool has_old = cluster_.known_table(old_name).error() != Error::no_such_table;
  if (here && here->id() == local_ids_[id] && here->name() == name)
    return record_tables({{name, id}, {old_name, has_old ? displaced : 0}}, true, false);
  if (!has_old) return here ? record_tables({{old_name, 0}, {name, id}}, true) : Failure{};
  // A TRUNCATE gives a table another id. If both have had one, nothing tells them apart.
  if (here && cluster_.catalog()->table(static_cast<TableId>(local_ids_[id])) == nullptr &&
      here->id() != local_ids_[displaced])
    return {};
  return {Error::illegal_change,
          fmt::format("the source has renamed table '{}' to '{}'; do so here, too, and start both directions again",
                      old_name, name)};
}

// Creating such a table again would pass a part of its rows for all. So it stays away, and its changes are refused.
bool Applier::was_dropped_here(const std::string& name, std::uint64_t id) {
  const bool followed = source_ids_.contains(name) && source_ids_[name] == id;
  const bool dropped = followed && cluster_.table(name).failure().error == Error::no_such_table;
  for (const std::string& part : {name, name + std::string(meta::kSideSuffix)}) {
    dropped_here_.erase(part);
    if (dropped) dropped_here_.insert(part);
  }
  return dropped;
}

// In the source another table has this name now: a truncated, a new or a renamed one.
Failure Applier::make_room(const meta::Table& source, std::uint64_t id) {
  const std::string& name = source.name;
  const auto other_case = std::ranges::find_if(
      source_ids_, [&](const auto& t) { return t.first != name && same_name(t.first, name) && t.second != id; });
  if (Failure f = other_case != source_ids_.end() ? set_aside(std::string(other_case->first)) : Failure{}) return f;
  const auto former =
      std::find_if(source_ids_.begin(), source_ids_.end(), [&](const auto& t) { return t.second == id; });
  const bool taken = source_ids_.contains(name);
  if (former != source_ids_.end()) {  // tables may have exchanged their names: the other one waits for its own line
    if (Failure f = taken ? rename(name, fmt::format("ndb_renamed_{}", source_ids_[name])) : Failure{}) return f;
    const std::string old_name = former->first;
    if (Failure f = status_.follow_rename(position_.source, old_name, name)) return f;
    return rename(old_name, name, source.local_name.empty() ? source.database : "");
  }
  return taken ? set_aside(name) : Failure{};
}

// The table is dropped at the end of the epoch, unless a line shows that it was only renamed.
Failure Applier::set_aside(const std::string& name) {
  std::erase_if(rows_, [&](const Row& row) {
    return row.target == &targets_[name] || row.target->table().name() == name + std::string(meta::kSideSuffix);
  });
  return rename(name, fmt::format("{}{}", kReplaced, source_ids_[name]));
}

Failure Applier::drop_replaced() {
  for (auto t = source_ids_.lower_bound(kReplaced); t != source_ids_.end() && t->first.starts_with(kReplaced);) {
    const std::string name = t++->first;
    if (Failure f = commit()) return f;
    if (Failure f = release_children(tool_, cluster_, name)) return f;
    const auto version = admin::drop_table(tool_, name, true);
    if (Failure f = version ? record_tables({{name, 0}}, true) : version.failure()) return f;
    targets_.erase(name);
  }
  return {};
}

Failure Applier::rename(const std::string& from, const std::string& to, const std::string& database) {
  if (Failure f = database.empty() ? Failure{} : follow_database(tool_, cluster_, {database}, false)) return f;
  meta::AlterTable alter;
  alter.change = meta::AlterTable::Change::rename_table;
  alter.table = from;
  alter.new_name = to;
  alter.database = database;
  if (const auto table = cluster_.table(from)) {
    const auto version = admin::alter_table(tool_, alter, table->definition());
    if (Failure f = version ? cluster_.wait_for(*version) : version.failure()) return f;
  }
  if (auto target = targets_.extract(from)) {
    target.key() = to;
    targets_.insert(std::move(target));
  }
  return record_tables({{from, 0}, {to, source_ids_[from]}}, true);  // durable, like the new name itself
}

Failure Applier::record_tables(const Ids& ids, bool durable, bool paired) {
  for (const auto& [name, id] : ids) {
    source_ids_[name] = id;
    if (id == 0) source_ids_.erase(name);
    if (const meta::Table* here = cluster_.catalog()->table(name); here != nullptr && id != 0 && paired)
      local_ids_[id] = here->id;
  }
  return cluster_.run(
      [&](client::Transaction& x) {
        for (const auto& [name, id] : ids) {
          if (Failure f = status_.write(x, {position_.source, name, id, local_ids_[id], source_columns_[id]})) return f;
        }
        return x.commit(durable);
      },
      kPatience);
}

// ---- rows

// Removals come first. They include rows with unique values, which may have to make way for others (stands_in_way).
std::vector<Applier::Write> Applier::plan() {
  rules_.emplace(cluster_.catalog());
  wanted_.clear();
  std::map<const Target*, std::unordered_set<std::string>> seen;
  std::vector<Write> removals, writes;
  for (std::size_t i = complete_; i-- > 0;) {
    Row& row = rows_[i];
    if (!seen[row.target].insert(row.target->table().shape().identity(row.key)).second) continue;
    if (row.image.empty() || !row.target->table().unique().empty()) removals.push_back({&row, true});
    if (row.image.empty()) continue;
    writes.push_back({&row, false});
    for (client::DerivedRow& value : unique_values(row, row.image)) wanted_.emplace(std::move(value.name), &row);
  }
  // Parts come before their rows, which may need them for an index.
  std::stable_partition(writes.begin(), writes.end(), [](const Write& w) {
    return w.row->target->table().definition().purpose == meta::Purpose::side;
  });
  removals.insert(removals.end(), writes.begin(), writes.end());
  return removals;
}

std::vector<client::DerivedRow> Applier::unique_values(const Row& row, Bytes image) {
  const client::Table& t = row.target->table();
  if (t.unique().empty() || rules_->catalog().table(t.id()) == nullptr) return {};
  return rules_->of(t.id()).derive(image);
}

// A feed leaves out the heads of long values, so their prefixes are not known until the rows are written.
static bool has_unknown_prefixes(const meta::Table& t) {
  return std::ranges::any_of(t.unique, [&](const meta::UniqueIndex& index) {
    return std::ranges::any_of(index.columns, [&](std::uint16_t c) { return is_long(t.columns[c].type); });
  });
}

// Whether another row takes a unique value of the stored one. Only then may a row that stays be missing for a while.
bool Applier::stands_in_way(const Row& row, Bytes stored) {
  if (row.target->table().shape().is_newer(stored)) return true;
  if (has_unknown_prefixes(row.target->table().definition())) return true;
  return std::ranges::any_of(unique_values(row, stored), [&](const client::DerivedRow& value) {
    const auto taker = wanted_.find(value.name);
    return taker != wanted_.end() && taker->second != &row;
  });
}

Failure Applier::commit() {
  while (true) {
    const Failure f = write_rows();
    if (f.error != Error::no_such_table || !resolves_conflicts_ || !follow_own_rebuilds()) return f;
  }
}

bool Applier::follow_own_rebuilds() {
  cluster_.refresh();
  bool any = false;
  for (auto& [name, target] : targets_) any |= target.follow_own_rebuild(cluster_);
  return any;
}

Failure Applier::write_rows() {
  if (read_.number == position_.number) return {};
  for (Row& row : std::span(rows_).first(complete_)) {
    if (Failure f = row.target->bring_up_to_date(&row)) return f;
  }
  const std::vector<Write> all = plan();
  read_.local_epoch = local_ ? local_->forgotten() : 0;
  std::span rest(all);
  for (std::size_t most = kTransactionOperations; position_.number != read_.number;) {
    std::size_t n = 0;
    for (std::size_t operations = 0, bytes = 0; n < rest.size() && operations < most && bytes < kTransactionBytes;
         n++) {
      operations += 1 + rest[n].row->target->table().unique().size();
      bytes += rest[n].row->key.size() + rest[n].row->image.size();
    }
    const replay::StatusRow then = n == rest.size() ? read_ : position_;
    const Failure f = cluster_.run([&](client::Transaction& x) { return transact(x, rest.first(n), then); }, kPatience);
    if (f.error == Error::txn_too_large && n > 1) {
      most = n / 2;
    } else if (f.error == Error::unique_violation) {
      std::set<const Target*> named;
      std::string tables;
      for (const Write& w : rest.first(n)) {
        const client::Table& t = w.row->target->table();
        if (!t.unique().empty() && named.insert(w.row->target).second)
          tables += (tables.empty() ? "" : ", ") + t.definition().name;
      }
      return {f.error, fmt::format("{}; look in {} for a value that the source has written in epochs {} to {}",
                                   f.sentence(), tables, position_.number + 1, read_.number)};
    } else if (f) {
      return f;
    } else {
      counts_.split += n == rest.size() && n != all.size();
      rest = rest.subspan(n);
      position_ = then;
    }
  }
  if (local_) local_->forget(position_.time_ms);
  counts_.rows += complete_;
  rows_.erase(rows_.begin(), rows_.begin() + static_cast<std::ptrdiff_t>(std::exchange(complete_, 0)));
  return {};
}

Failure Applier::check_position(client::Transaction& x) const {
  const auto stored = status_.lock_position(x, position_.source);
  if (!stored) return stored.failure();
  if (*stored != position_.number) {
    return {Error::in_use, fmt::format("the position changed from epoch {} to {}: another ndb-apply is running, or "
                                       "this cluster restarted; run the command again",
                                       position_.number, *stored)};
  }
  return {};
}

// A local write that follows the source's must be the later one for the source, too.
Failure Applier::check_clocks() {
  if (local_->time_ms() > read_.time_ms) return {};
  ahead_ = static_cast<Time>(read_.time_ms - local_->time_ms()) * kMillisecond;
  return {Error::row_changed, fmt::format("the source's clock is {} s ahead of this cluster's", ahead_ / kSecond)};
}

Failure Applier::transact(client::Transaction& x, std::span<const Write> writes, const replay::StatusRow& then) {
  cluster_.sleep(std::min(std::exchange(ahead_, 0), kSecond));
  if (Failure f = check_position(x)) return f;
  // A row that is absent takes no lock, so whoever inserts it from now on must beat its removal.
  const bool removes = std::ranges::any_of(writes, [](const Write& w) { return w.row->image.empty(); });
  if (local_ && removes && local_->time_ms() <= read_.time_ms) {
    if (Failure f = local_->catch_up()) return f;
    if (Failure f = check_clocks()) return f;
  }
  if (local_) judge(writes);
  for (std::size_t i = 0; i < writes.size(); i += kRequestRows) {
    if (Failure f = execute(x, writes.subspan(i, std::min(kRequestRows, writes.size() - i)))) return f;
  }
  if (local_) {  // the rows are locked now, so no local write can slip in between
    if (Failure f = local_->catch_up()) return f;
    if (judge(writes)) return {Error::row_changed, {}};
    if (Failure f = writes.empty() ? Failure{} : check_clocks()) return f;
  }
  if (Failure f = then.number == position_.number ? status_.write_goal(x, read_) : Failure{}) return f;
  // The position would not show that a restart has undone the first part of an epoch.
  const Failure f = status_.write(x, then);
  return f ? f : x.commit(then.number == position_.number);
}

Failure Applier::execute(client::Transaction& x, std::span<const Write> writes) {
  for (const auto& [row, removes] : writes) {
    if (Failure f = row->counter ? raise_counter(x, *row) : Failure{}) return f;
  }
  std::vector<std::string> stored;  // empty: there is no such row
  for (const auto& [row, removes] : writes) {
    if (!removes || row->lost) continue;
    if (Failure f = x.add(wire::Op::read_exclusive, row->target->table(), row->key)) return f;
  }
  if (x.collected() > 0) {
    if (Failure f = x.execute([&](Error e, Bytes image) { stored.emplace_back(e == Error::ok ? image : Bytes()); }))
      return f;
  }
  std::size_t next = 0;
  for (const auto& [row, removes] : writes) {
    if (row->lost || row->counter) continue;
    if (removes) {
      const std::string& now = stored.at(next++);
      if (now.empty() || (!row->image.empty() && !stands_in_way(*row, now))) continue;
    }
    if (Failure f = x.add(removes ? wire::Op::remove : wire::Op::write, row->target->table(), row->key,
                          removes ? Bytes() : row->image))
      return f;
  }
  return x.collected() > 0 ? x.execute() : Failure{};
}

Failure Applier::raise_counter(client::Transaction& x, const Row& row) {
  const client::Table& side = row.target->table();
  const auto next_number = [&](Bytes image) { return Reader(side.shape().stored(image, 2)).u64(); };
  std::string stored;
  const auto found = x.read_key(side, row.key, &stored, client::Lock::exclusive);
  if (!found || (*found && next_number(stored) >= next_number(row.image))) return found.failure();
  Failure f = x.add(*found ? wire::Op::replace : wire::Op::insert, side, row.key, row.image);
  if (!f) f = x.execute();
  // A client has created the counter meanwhile. Data nodes take every hidden table for a unique index.
  return f.error == Error::unique_violation ? Failure{Error::row_changed, {}} : f;
}

bool Applier::judge(std::span<const Write> writes) {
  const std::uint64_t before = counts_.conflicts;
  for (const auto& [row, removes] : writes) {
    if (row->lost || row->counter || !local_->beats(row->target->table(), row->key, row->time_ms)) continue;
    row->lost = true;
    counts_.conflicts++;
    tool_.note(fmt::format("conflict: table '{}', key {}: the source's write loses to a later one here",
                           row->target->table().name(), row->shown));
  }
  return counts_.conflicts != before;
}

}  // namespace ndb::apply
