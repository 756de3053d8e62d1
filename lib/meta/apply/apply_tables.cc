// Creating and dropping tables.
#include <algorithm>
#include <charconv>

#include "base/text.h"
#include "meta/apply/apply_lots.h"
#include "meta/apply/apply_rules.h"
#include "meta/automatic_directories.h"
#include "meta/compressed_columns.h"
#include "meta/directory_table.h"
#include "meta/keys.h"
#include "meta/old_levels.h"
#include "meta/table_formats.h"
#include "meta/weights.h"
#include "meta/word_table.h"

namespace ndb::meta::rules {

Failure schema_lock(const Catalog& c, const Table* table) {
  if (table != nullptr && c.feature_level >= kLevelWithDropsFromLots) return {};
  const Job* j = table == nullptr ? c.running_job() : c.job_of(table->id);
  if (j == nullptr) return {};
  const bool can_end = !past_commit_point(j->phase) || !j->queue.empty();
  return {Error::schema_busy,
          fmt::format("{} being reorganised (job {}, {}{}); wait for it{}",
                      table != nullptr || j->total == 1
                          ? fmt::format("table \"{}\" is", table != nullptr ? table->name : j->table_name)
                          : fmt::format("{} tables are", j->total),
                      j->id, j->undoing ? "rolling back, " : "", name_of(j->phase), can_end ? ", or cancel it" : "")};
}

namespace {

// Release 1.1 has stored NDB's default for a text that does not name the parameter.
bool limits_tables(const Catalog& c, const StoredConfig& image) {
  return c.feature_level < kLevelWithAutomaticLimits || lowered(image.text).find("maxnooftables") != std::string::npos;
}

// The smallest MaxNoOfTables of all data nodes.
std::uint64_t tables_max(const Catalog& c) {
  std::uint64_t most = limits::kTablesMax;
  const StoredConfig* image = c.config();
  for (std::size_t i = 0; image != nullptr && i < image->nodes.size(); i++) {
    const ConfigNode& n = image->nodes[i];
    auto v = n.values.find("MaxNoOfTables");
    if (n.type != NodeType::data || v == n.values.end()) continue;
    std::uint64_t tables = 0;
    auto [end, error] = std::from_chars(v->second.data(), v->second.data() + v->second.size(), tables);
    if (error == std::errc{}) most = std::min(most, tables);
  }
  constexpr std::uint64_t kDefaultOfNdb = 128;
  return most == kDefaultOfNdb && !limits_tables(c, *image) ? limits::kTablesMax : most;
}

}  // namespace

// One entry makes a table, its tables of words and its directories. Those of one kind have consecutive ids. Their
// places lie between those of the table's first indexes and those of its further ones.
std::uint64_t new_index_id(const Change& change, const Table& t, std::size_t number) {
  constexpr std::size_t kFirst = limits::kFewOrderedIndexes, kHidden = 32;
  static_assert(kFullTextIndexesMax + kGlobalIndexesMax <= kHidden);
  static_assert(limits::kOrderedIndexesMax + kHidden <= 2u << OrderedIndex::kPlaceBits);
  std::size_t place = number < kFirst ? number : number + kHidden;
  if (is_word_table(t)) {
    place += kFirst + t.id % kFullTextIndexesMax;
  } else if (is_directory(t)) {
    place += kFirst + kFullTextIndexesMax + t.id % kGlobalIndexesMax;
  }
  return OrderedIndex::make_id(change.index, place);
}

Result<const Table*> user_table(const Catalog& c, const std::string& name) {
  const Table* t = c.table(name);
  if (t == nullptr) return {Error::no_such_table, fmt::format("no such table: \"{}\"", name)};
  if (t->owner == 0) return t;
  return {Error::bad_definition,
          fmt::format("table \"{}\" holds {} of table \"{}\" and changes with it", t->name,
                      t->purpose == Purpose::unique_index && !is_directory(*t) ? "a unique index" : "data",
                      c.table(t->owner)->name)};
}

const Job* alteration_near(const Catalog& c, const Table& t) {
  for (const auto& [id, job] : c.jobs) {
    const auto altered = [&name = job.table_name](const std::string& other) { return same_name(name, other); };
    if (!job.alters()) continue;
    if (altered(t.name) || std::ranges::any_of(t.children, altered) ||
        std::ranges::any_of(t.foreign, altered, &ForeignKey::parent))
      return &job;
  }
  return nullptr;
}

Failure alteration_lock(const Catalog& c, const Table& t) {
  if (c.seals.contains(t.id))
    return {Error::schema_busy, fmt::format("table \"{}\" is being dropped or truncated; wait for it", t.name)};
  const Job* job = alteration_near(c, t);
  if (job == nullptr) return {};
  return {Error::schema_busy, fmt::format("table \"{}\" is being altered (job {}, {}); wait for it", job->table_name,
                                          job->id, name_of(job->phase))};
}

Failure alteration_lock_of_parents(const Catalog& c, const Table& t) {
  for (const ForeignKey& key : t.foreign) {
    const Table* parent = same_name(key.parent, t.name) ? nullptr : c.table(key.parent);
    if (parent != nullptr && (parent->alteration.target || c.seals.contains(parent->id)))
      return alteration_lock(c, *parent);
  }
  return {};
}

Failure check_at_level(const Catalog& c, const Table& t) {
  std::string wrong = c.feature_level < kLevelWithDatabases ? too_long_before_databases(t) : "";
  if (!wrong.empty()) return {Error::bad_definition, std::move(wrong)};
  if (auto f = check_definition(t)) return f;
  if (has_format_of_level_12(t)) return level_needed(c, kLevelWithWideScales);
  if (has_latest_format(t)) return level_needed(c, kLevelWithManyIndexes);
  if (uses_unicode_14(t)) return level_needed(c, kLevelWithUnicode14);
  if (t.has_directory()) return level_needed(c, kLevelWithGlobalIndexes);
  return level_needed(c, !t.fulltext.empty() ? kLevelWithFullText : has_long_keys(t) ? kLevelWithLongKeys : 0);
}

Table as_defined(const Table& t) {
  Table d;
  take_name(&d, t);
  d.columns = t.columns;
  for (Column& column : d.columns) column.old_rows.reset();
  d.primary_key = t.primary_key;
  d.distribution_key = t.distribution_key;
  for (const UniqueIndex& u : t.unique) d.unique.push_back({u.name, u.columns, 0, u.prefixes});
  for (const OrderedIndex& i : t.ordered) d.ordered.push_back(i.as_defined());
  for (const FullTextIndex& i : t.fulltext) d.fulltext.push_back(i.as_defined());
  d.foreign = t.foreign;
  for (ForeignKey& key : d.foreign) key.to_index = false;
  d.checks = t.checks;
  d.balance = t.balance;
  d.fully_replicated = t.fully_replicated;
  d.comment = t.comment;
  d.server_image = t.server_image;
  d.server_rule = t.server_rule;
  d.first_number = t.first_number;
  d.collation = t.collation;
  d.on_disk = t.on_disk;
  d.tablespace = t.tablespace;
  return d;
}

std::string hidden_name(std::string_view owner, TableId id) {
  std::string name;
  for (int characters = 100; name.empty() || name.size() > limits::kNameBytesMax; characters--)
    name = fmt::format("{:.{}}${}", owner, characters, id);
  return name;
}

Result<TableId> add_table(Change& change, Table t, GroupId only) {
  Catalog& c = change.c;
  if (t.name.empty()) place(&t, "", hidden_name(c.table(t.owner)->name, c.next_table));
  if (auto f = check_at_level(c, t)) return f;
  if (c.table(t.name) != nullptr) return {Error::table_exists, fmt::format("table \"{}\" exists already", t.name)};
  if (const std::uint64_t most = tables_max(c); c.tables.size() >= most) {
    return {Error::too_many_tables, fmt::format("the cluster takes at most {} tables (MaxNoOfTables)", most)};
  }
  auto distribution = first_distribution(c, t, only, change.room);
  if (!distribution) return distribution.failure();
  t.id = c.next_table;
  t.created = change.index;
  const bool holds_rows = t.purpose == Purpose::user || t.purpose == Purpose::next_version;
  t.ties = holds_rows && c.feature_level >= kLevelWithKeyOrder ? Ties::by_key : Ties::by_hash;
  t.distribution = std::move(*distribution);
  for (std::size_t i = 0; i < t.ordered.size(); i++) {  // there are no rows yet: all replicas have these indexes
    t.ordered[i].id = new_index_id(change, t, i);
    t.ordered[i].ready = true;
  }
  change.table(std::move(t));
  return c.next_table++;
}

Failure add_side(Change& change, Table* t) {
  const bool needed =
      std::ranges::any_of(t->columns, [](const Column& c) { return is_long(c.type) || c.auto_increment; });
  if (t->side != 0 || !needed || change.c.feature_level < kLevelWithRules) return {};
  Table side = side_table(*t);
  if (change.c.feature_level >= kLevelWithCompressedParts) mark_compressed_parts(*t, &side);
  const Table* namesake = change.c.feature_level >= kLevelWithIndexNamedSide ? change.c.table(side.name) : nullptr;
  if (namesake != nullptr && namesake->purpose == Purpose::unique_index) {
    Table index = *namesake;
    index.name = hidden_name(t->name, index.id);
    change.definition(std::move(index));
  }
  const auto id = add_table(change, std::move(side));
  if (id) t->side = *id;
  return id.failure();
}

Failure add_copies(Change& change, Table* t, std::vector<TableId>* added, const std::vector<GroupId>& drain,
                   Spread spread, GroupId spared) {
  const Catalog& c = change.c;
  std::vector<GroupId> groups = groups_for_copies(c, *t, drain);
  std::erase(groups, spared);
  const std::vector<GroupId> renewed =
      spread == Spread::workers ? lacking_copies(c, *t, drain) : std::vector<GroupId>();
  std::erase_if(t->copies, [&](TableId id) {
    return std::ranges::count(renewed, c.home({id, 0})) != 0 || std::erase(groups, c.home({id, 0})) == 0;
  });
  for (const GroupId group : groups) {
    Table copy;
    copy.columns = t->columns;
    copy.added = t->added;
    copy.primary_key = t->primary_key;
    copy.distribution_key = t->distribution_key;
    copy.owner = t->id;
    copy.purpose = Purpose::copy;
    const auto id = add_table(change, std::move(copy), group);
    if (!id) return id.failure();
    t->copies.push_back(*id);
    added->push_back(*id);
  }
  return {};
}

namespace {
CommandResult create_table(Change& change, Table t) {
  if (auto f = alteration_lock(change.c, t)) return refuse(std::move(f));
  if (auto f = resolve_foreign_keys(change.c, &t)) return refuse(std::move(f));
  const auto id = add_table(change, t);
  if (!id) return refuse(id.failure());
  t = *change.c.table(*id);
  for (UniqueIndex& u : t.unique) {
    const auto hidden = add_table(change, hidden_table(t, u));
    if (!hidden) return refuse(hidden.failure());
    u.table = *hidden;
  }
  const bool has_lists = change.c.feature_level >= kLevelWithWordLists;
  for (FullTextIndex& i : t.fulltext) {
    const auto hidden = add_table(change, word_table(t, i, has_lists ? WordLayout::lists : WordLayout::single_words));
    if (!hidden) return refuse(hidden.failure());
    i.table = *hidden;
  }
  for (OrderedIndex& i : t.ordered) {
    if (!i.has_directory()) continue;
    Table directory = directory_table(t, i);
    if (i.automatic) directory.name.clear();
    const auto hidden = add_table(change, std::move(directory));
    if (!hidden) return refuse(hidden.failure());
    i.directory = *hidden;
  }
  std::vector<TableId> copies;
  if (auto f = add_side(change, &t)) return refuse(std::move(f));
  if (auto f = add_copies(change, &t, &copies)) return refuse(std::move(f));
  if (t.has_rules() || t.side != 0) change.definition(t);
  link_parents(change, t);
  if (auto f = adopt_children(change, t.name)) return refuse(std::move(f));
  const bool is_filled = is_copy(t) && change.c.feature_level >= kLevelWithTableLocks;
  const Table* original = is_filled ? change.c.table(without_copy_suffix(t.name)) : nullptr;
  const Backup* b = change.c.running_backup();
  if (original != nullptr && b != nullptr && !b->tables.empty()) restart_backup(change, original->id, t);
  return done({*id});
}
}  // namespace

CommandResult run(Change& change, const CreateTable& x) {
  if (auto f = check_at_level(change.c, x.table)) return refuse(std::move(f));
  if (auto f = level_needed(change.c, has_details(x.table) ? kLevelWithDetails : 0)) return refuse(std::move(f));
  Table t = as_defined(x.table);
  if (change.c.feature_level >= kLevelWithAutomaticDirectories) inherit_automatic_directories(x.table, &t);  // TRUNCATE
  if (auto f = settle_database(change.c, &t)) return refuse(std::move(f));
  const Table* same = change.c.table(full_name(t));
  if (same != nullptr && x.if_not_exists && (t.database.empty() || t.database == same->database))
    return nothing_to_do(fmt::format("table \"{}\" exists already", same->name), {same->id});
  if (auto f = check_name_is_free(change.c, t)) return refuse(std::move(f));
  if (auto f = check_tablespace_of(change.c, t)) return refuse(std::move(f));
  const Table* status = change.c.table(kApplyStatus);
  t.revision = std::max<std::uint32_t>(x.table.revision, status != nullptr && status->revision != 0);
  return all_or_nothing(change, [&](Change& trial) { return create_table(trial, t); });
}

void erase_table(Change& change, TableId id) {
  const Table t = *change.c.table(id);
  erase_from_catalog(change, id);
  for (const TableId hidden : t.hidden()) erase_from_catalog(change, hidden);
  link_parents(change, t);
  leave_children(change, t);
  change.view();
  change.changed();
}

CommandResult run(Change& change, const DropTable& x) {
  Catalog& c = change.c;
  const auto found = user_table(c, x.name);
  if (found.error() == Error::no_such_table && x.if_exists) return nothing_to_do(found.failure().text);
  if (!found) return refuse(found.failure());
  const Table t = **found;
  if (auto f = level_needed(c, x.unchecked ? kLevelWithCycles : 0)) return refuse(std::move(f));
  if (auto f = alteration_lock(c, t)) return refuse(std::move(f));
  for (const std::string& child : t.children) {
    if (child != t.name && !x.unchecked)
      return refuse(Error::row_referenced,
                    fmt::format("table \"{}\" has a foreign key to table \"{}\"; drop that first", child, t.name));
  }
  std::vector<TableId> all = t.hidden();
  all.insert(all.begin(), t.id);
  for (const TableId id : all) {
    if (auto f = schema_lock(c, c.table(id))) return refuse(std::move(f));
  }
  erase_table(change, t.id);
  return done({t.id});
}

}  // namespace ndb::meta::rules
