#include "client/transaction_log.h"

#include <map>
#include <set>

#include "meta/disruption.h"
#include "wire/absent_keys.h"
#include "wire/operation_list.h"
#include "wire/range_lock.h"
#include "wire/short_rows.h"

namespace ndb::client {
namespace {

using Listed = wire::ListedOperation;

bool writes_row(const wire::Operation& op) { return op.kind >= wire::Op::insert; }
bool has_read_flag(const wire::Operation& op, std::uint8_t flag) { return !writes_row(op) && (op.flags & flag) != 0; }

bool changes_locks(const Listed& op, Error result) {
  if (op.head.kind == wire::Op::read) return false;
  if (!has_read_flag(op.head, wire::kRange))
    return result == Error::ok || (result == Error::no_such_row && has_read_flag(op.head, wire::kAbsent));
  const auto range = load<wire::RangeLock>(op.payload.data());
  if ((range.flags & wire::RangeLock::kRelease) != 0) return false;  // only a range that has failed is ever released
  return result == Error::ok && !range.awaits_writers();
}

void put_listed(Writer& to, Listed op) {
  op.head.payload_bytes = static_cast<std::uint32_t>(op.payload.size());
  to.put(op.head);
  to.raw(op.key);
  to.raw(op.payload);
}

Listed listed_at(Bytes operations) {
  Listed op;
  wire::take_operation(&operations, &op);
  return op;
}

// Without what it has said about waiting and about its place in its request.
void put_repeat(Writer& to, Listed op, bool only_locks) {
  constexpr unsigned kOfRanges = wire::RangeLock::kBehindFirst | wire::RangeLock::kBehindLast | wire::RangeLock::kHome;
  std::string range;
  if (has_read_flag(op.head, wire::kRange)) {
    auto head = load<wire::RangeLock>(op.payload.data());
    head.flags &= kOfRanges;
    head.begin_at = wire::RangeLock::kAnyFragment;
    range = op.payload;
    save(range.data(), head);
    op.payload = range;
    op.head.flags = wire::kRange;
  } else if (!writes_row(op.head)) {
    op.head.flags &= wire::kAbsent | wire::kSharedIfAbsent | wire::kShortRow;
    op.payload = {};
  } else if (only_locks) {
    op.head.kind = wire::Op::read_exclusive;
    op.head.flags = wire::kShortRow;
    op.payload = {};
  } else {
    op.head.flags &= wire::kIfExists | wire::kShortRow;
    op.head.flags |= wire::kPlanned;
  }
  put_listed(to, op);
}

// What a write of a table has to maintain or test. A child is not among it: its rows need a lock on their parent, which
// the transaction has never given up.
struct Duties {
  std::set<TableId> tables;
  std::set<std::string> checks;
  std::set<std::vector<std::uint16_t>> foreign_keys;

  explicit Duties(const meta::Table& t) {
    add(t);
    if (!t.alteration.target || t.alteration.phase < meta::Phase::doubling) return;
    add(*t.alteration.target);
    tables.insert(t.alteration.tables.begin(), t.alteration.tables.end());
  }
  void add(const meta::Table& t) {
    for (const TableId id : t.hidden()) tables.insert(id);
    tables.insert(t.copies.begin(), t.copies.end());
    for (const meta::Check& check : t.checks) checks.insert(check.expression);
    for (const meta::ForeignKey& key : t.foreign) foreign_keys.insert(key.columns);
  }
  bool include(const Duties& other) const {
    return std::ranges::includes(tables, other.tables) && std::ranges::includes(checks, other.checks) &&
           std::ranges::includes(foreign_keys, other.foreign_keys);
  }
};

bool has_no_new_rule(const meta::Table& before, const meta::Table& now) {
  return before.rules_view == now.rules_view || Duties(before).include(Duties(now));
}

// For a table that neither catalog has. No replay will find it.
std::shared_ptr<const meta::Table> stand_in_for(TableId id) {
  auto table = std::make_shared<meta::Table>();
  table->id = id;
  return table;
}

bool is_derived(const meta::Table& t) { return t.owner != 0 && t.purpose != meta::Purpose::side; }

TransactionLog::Damage damage_in(TableId table, FragmentId fragment, const Routing& before, const Routing& now) {
  const NodeId primary = before.fragment(table, fragment).node;
  if (now.fragment(table, fragment).node != primary) return TransactionLog::Damage::certain;
  const meta::Group* group = now.catalog().group(now.catalog().home({table, fragment}));
  const bool has_changed = group != nullptr && group->view > before.catalog().view;
  return has_changed ? TransactionLog::Damage::possible : TransactionLog::Damage::none;
}

}  // namespace

// ---- recording

void TransactionLog::begin(std::shared_ptr<const Routing> routing, Bytes first) {
  clear();
  held_ = std::move(routing);
  Listed op = listed_at(first);
  const wire::RangeLock release{.serial = UINT32_MAX, .flags = wire::RangeLock::kRelease};
  if (has_read_flag(op.head, wire::kRange)) {
    op.head.flags = wire::kRange;
    op.payload = Bytes(reinterpret_cast<const char*>(&release), sizeof release);
  } else {
    op.head.kind = wire::Op::read;
    op.head.flags = 0;
    op.payload = {};
  }
  put_listed(anchor_, op);
  note_table(op.head.table, false, 0, held_->catalog());
}

void TransactionLog::clear() {
  constexpr std::size_t kKeptBytes = std::size_t{32} << 10;
  if (operations_.capacity() > kKeptBytes) *this = {};
  held_.reset();
  anchor_.clear();
  operations_.clear();
  entries_.clear();
  rollbacks_.clear();
  tables_.clear();
}

std::uint64_t TransactionLog::digest_of(Error result, Bytes image) {
  return (image.empty() ? 0 : block_hash(image)) + static_cast<std::uint64_t>(result);
}

void TransactionLog::add(Bytes operations, Bytes results, wire::Steps steps, View rules_view,
                         const meta::Catalog& now) {
  if (steps.undo_from != 0 && !entries_.empty()) {
    if (rollbacks_.empty() || rollbacks_.back().entries != entries_.size()) rollbacks_.push_back({entries_.size()});
    rollbacks_.back().from_step = wire::earlier_step(rollbacks_.back().from_step, steps.undo_from);
  }
  Reader answers(results);
  for (Listed op; answers.left() > 0 && wire::take_operation(&operations, &op);) {
    const auto result = answers.get<wire::OpResult>();
    const Bytes image = answers.raw(result.bytes);
    if (!changes_locks(op, result.error)) continue;
    note_table(op.head.table, writes_row(op.head), rules_view, now);
    const auto note = [&](const Listed& done, Bytes found) {
      entries_.push_back({static_cast<std::uint32_t>(operations_.size()), steps.step, digest_of(result.error, found)});
      put_listed(operations_, done);
    };
    if (!has_read_flag(op.head, wire::kRange)) {
      note(op, image);
    } else if (!load<wire::RangeLock>(op.payload.data()).keeps_only_rows()) {
      note(op, image.substr(0, sizeof(std::uint64_t)));  // a replay asks only for the sum
    } else {
      wire::read_rows_of_range(image, [&](const wire::RowOfRange& row) {
        const auto key_bytes = static_cast<std::uint16_t>(row.key.size());
        note({{op.head.kind, 0, key_bytes, 0, op.head.table, row.hash}, row.key, {}}, row.image);
      });
    }
  }
}

const TransactionLog::UsedTable* TransactionLog::find(TableId id) const {
  const auto found = std::ranges::find(tables_, id, [](const UsedTable& t) { return t.first_used->id; });
  return found == tables_.end() ? nullptr : &*found;
}

// A newer definition may have come after the request was planned, so it counts only if the request obeys its rules.
void TransactionLog::note_table(TableId id, bool is_written, View rules_view, const meta::Catalog& now) {
  const UsedTable* known = find(id);
  if (known != nullptr && (!is_written || known->first_written != nullptr)) return;
  const auto* definition = held_->catalog().tables.pointer(id);
  const auto* newer = now.tables.pointer(id);
  if (definition == nullptr || (is_written && newer != nullptr && (*newer)->rules_view <= rules_view))
    definition = newer;
  std::shared_ptr<const meta::Table> table = definition != nullptr ? *definition : stand_in_for(id);
  UsedTable& used = known != nullptr ? tables_[static_cast<std::size_t>(known - tables_.data())]
                                     : tables_.emplace_back(UsedTable{table, nullptr});
  if (is_written) used.first_written = std::move(table);
}

// ---- new catalogs

TransactionLog::Damage TransactionLog::damage_by(const Routing& now) const {
  for (const UsedTable& used : tables_) {
    const meta::Table* before = held_->catalog().table(used.first_used->id);
    if (!keeps_branches(before != nullptr ? *before : *used.first_used, now.catalog().table(used.first_used->id)))
      return Damage::certain;
  }
  const auto has_changed = [&](const auto& group) { return group.second.view > held_in(); };
  if (std::ranges::none_of(now.catalog().groups, has_changed)) return Damage::none;
  Damage worst = Damage::none;
  const auto judge = [&](const wire::Operation& op) {
    const TableId table = op.table;
    if (!held_->knows(table)) return Damage::possible;
    if (!has_read_flag(op, wire::kRange) && now.catalog().table(table)->distribution.next.empty())
      return damage_in(table, held_->row(table, op.hash).fragment, *held_, now);
    Damage of_all = Damage::none;
    for (std::size_t f = 0; f < held_->fragments(table); f++)
      of_all = std::max(of_all, damage_in(table, static_cast<FragmentId>(f), *held_, now));
    return of_all;
  };
  for (const Entry& entry : entries_) {
    worst = std::max(worst, judge(head_of(entry)));
    if (worst == Damage::certain) return worst;
  }
  return std::max(worst, judge(load<wire::Operation>(anchor_.data())));
}

const char* TransactionLog::obstacle_in(const meta::Catalog& now) const {
  const auto has_restarted = [&](const auto& group) { return group.second.restarted > held_in(); };
  if (std::ranges::any_of(now.groups, has_restarted)) return "the cluster has restarted from its disks";
  for (const UsedTable& used : tables_) {
    const meta::Table* t = now.table(used.first_used->id);
    const bool is_obsolete = takes_operations(t) ? used.first_written && !has_no_new_rule(*used.first_written, *t)
                                                 : !is_derived(*used.first_used);
    if (is_obsolete) return "one of its tables has been altered or dropped";
    if (!takes_operations(t) && std::ranges::any_of(entries_, [&](const Entry& entry) {
          const wire::Operation op = head_of(entry);
          return op.table == used.first_used->id && has_read_flag(op, wire::kRange);
        }))
      return "it has locked a range in a directory that has been dropped";
    const bool has_new_rules = t != nullptr && used.first_written && used.first_written->rules_view != t->rules_view;
    if (has_new_rules && held_->obeys_triggers() && now.triggered.of(t->id).events != 0)
      return "one of its tables has got a trigger";
  }
  return nullptr;
}

std::vector<GroupId> TransactionLog::groups_in(const meta::Catalog& now) const {
  std::set<GroupId> groups;
  for (const UsedTable& used : tables_) {
    if (const meta::Table* t = now.table(used.first_used->id))
      groups.insert(t->distribution.groups.begin(), t->distribution.groups.end());
  }
  groups.erase(kNoGroup);
  return {groups.begin(), groups.end()};
}

// ---- replaying

std::vector<bool> TransactionLog::find_undone() const {
  std::vector<bool> undone(entries_.size());
  std::uint32_t from_step = UINT32_MAX;
  auto rollback = rollbacks_.rbegin();
  for (std::size_t i = entries_.size(); i-- > 0;) {
    for (; rollback != rollbacks_.rend() && rollback->entries > i; ++rollback)
      from_step = std::min(from_step, rollback->from_step);
    undone[i] = entries_[i].step >= from_step;
  }
  return undone;
}

// The checksum of a range also covers the copies of rows that are moving.
bool TransactionLog::has_same_rows(TableId id, const meta::Catalog& now) const {
  const meta::Distribution &before = find(id)->first_used->distribution, &after = now.table(id)->distribution;
  return before.next.empty() && after.next.empty() && before.view == after.view;
}

// A lock that was released is not taken again, because another transaction may have it. A rollback keeps the locks on
// existing rows. A read that has seen an undone write cannot be compared.
std::vector<TransactionLog::Fate> TransactionLog::fates(const meta::Catalog& now) const {
  const std::vector<bool> undone = find_undone();
  std::vector<Fate> fates(entries_.size(), Fate::compared);
  std::set<std::pair<TableId, std::uint64_t>> undone_rows;
  std::map<std::tuple<TableId, std::uint64_t, wire::Op>, std::vector<std::size_t>> held_reads;
  for (std::size_t i = 0; i < entries_.size(); i++) {
    const wire::Operation op = head_of(entries_[i]);
    const std::pair<TableId, std::uint64_t> row{+op.table, +op.hash};
    if (!takes_operations(now.table(row.first))) {
      fates[i] = Fate::dropped;
    } else if (writes_row(op)) {
      if (!undone[i]) continue;
      undone_rows.insert(row);
      fates[i] = op.kind == wire::Op::insert ? Fate::dropped : Fate::only_locked;
    } else if (has_read_flag(op, wire::kRange)) {
      if (!has_same_rows(row.first, now)) fates[i] = Fate::only_locked;
    } else if (has_read_flag(op, wire::kUnlock)) {
      fates[i] = Fate::dropped;
      const auto reads = held_reads.find({row.first, row.second, op.kind});
      if (reads == held_reads.end()) continue;
      fates[reads->second.back()] = Fate::dropped;
      reads->second.pop_back();
      if (reads->second.empty()) held_reads.erase(reads);  // a scan may release nearly all that it has locked
    } else {
      held_reads[{row.first, row.second, op.kind}].push_back(i);
      if (undone[i] && undone_rows.contains(row)) fates[i] = Fate::only_locked;
    }
  }
  return fates;
}

std::vector<TransactionLog::Batch> TransactionLog::batches(const meta::Catalog& now,
                                                           std::uint32_t first_undoable_step) const {
  std::vector<Batch> all(1);
  if (takes_operations(now.table(load<wire::Operation>(anchor_.data()).table))) {
    all.back().operations = anchor_.view();
    all.back().digests.emplace_back();
  }
  const std::vector<Fate> fate = fates(now);
  // No rollback goes back beyond a request without a step.
  const auto last_settled = std::ranges::find(entries_.rbegin(), entries_.rend(), 0U, &Entry::step);
  const auto settled = static_cast<std::size_t>(entries_.rend() - last_settled);
  Writer repeat;
  for (std::size_t i = 0; i < entries_.size(); i++) {
    if (fate[i] == Fate::dropped) continue;
    const Entry& entry = entries_[i];
    const Listed op = listed_at(operations_.view().substr(entry.at));
    if (writes_row(op.head) && fate[i] == Fate::compared) {
      const bool is_undoable = i >= settled && entry.step >= first_undoable_step;
      if (is_undoable && entry.step != all.back().step) all.push_back({entry.step});
      all.back().rules_view = std::max(all.back().rules_view, now.table(op.head.table)->rules_view);
    }
    repeat.clear();
    put_repeat(repeat, op, fate[i] == Fate::only_locked);
    all.back().operations += repeat.view();
    all.back().digests.push_back(fate[i] == Fate::compared ? std::optional(entry.digest) : std::nullopt);
  }
  if (all.front().digests.empty()) all.erase(all.begin());
  return all;
}

}  // namespace ndb::client
