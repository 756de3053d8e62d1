#include "objects/store.h"

#include "base/text.h"
#include "client/reads/aggregate.h"
#include "client/retry.h"
#include "meta/names.h"

namespace ndb::objects {
namespace {

using store::Value;

constexpr std::uint64_t kDropRemembered_s = std::uint64_t{7} * 24 * 3600;
enum ObjectColumn : std::uint8_t {
  kKindColumn,
  kPlaceColumn,
  kNameColumn,
  kStampColumn,
  kStatementColumn,
  kServerColumn,
  kWrittenColumn,
  kStateColumn
};

std::string_view table_name_of(ObjectStore::Of what) { return kObjectTables[static_cast<std::size_t>(what)]; }

std::array<Value, 3> key_of_object(const ObjectName& name) {
  return {Value::of_bytes(name.kind), Value::of_bytes(name.database), Value::of_bytes(name.name)};
}

}  // namespace

bool is_lack_of_right(Error e) {
  return e == Error::no_read_right || e == Error::no_write_right || e == Error::not_authorised;
}

std::optional<std::string> ObjectStore::state_of(const ObjectName& name) const {
  const auto entry = entries_.find(name);
  return entry != entries_.end() ? entry->second.state : std::nullopt;
}

meta::Table ObjectStore::definition(Of what) {
  const auto bytes = [](const char* column, std::uint32_t length) {
    return meta::Column{.name = column, .type = meta::Type::varchar, .length = length, .nullable = false};
  };
  const auto number = [](const char* column) {
    return meta::Column{.name = column, .type = meta::Type::ubigint, .nullable = false};
  };
  meta::Table t;
  place(&t, "mysql", table_name_of(what));
  t.columns = {
      bytes("kind", 16),   bytes("place", 1024), bytes("name", 512),  number("stamp"),
      number("statement"), number("server"),     number("written_s"), {.name = "state", .type = meta::Type::blob}};
  t.primary_key = {kKindColumn, kPlaceColumn, kNameColumn};
  return t;
}

bool ObjectStore::exists(Of what, const meta::Catalog& catalog) {
  const std::string name = meta::full_name("mysql", table_name_of(what));
  const meta::Table* t = catalog.table(name);
  return t != nullptr && t->purpose == meta::Purpose::user && t->database == "mysql" && t->name == name;
}

bool ObjectStore::is_in(Of what, const meta::Table& t) {
  if (t.database != "mysql" || own_name(t) != table_name_of(what)) return false;
  return std::ranges::equal(t.columns, definition(what).columns, meta::same_type);
}

std::pair<ObjectName, Value> ObjectStore::object_in(const store::RowShape& shape, Bytes image) {
  const auto text = [&](ObjectColumn column) { return std::string(shape.get(image, column).bytes); };
  return {{text(kKindColumn), text(kPlaceColumn), text(kNameColumn)}, shape.get(image, kStateColumn)};
}

std::uint64_t ObjectStore::written_in(const store::RowShape& shape, Bytes image) {
  return shape.get(image, kWrittenColumn).u;
}

Result<ObjectStore::Opened> ObjectStore::open(const std::shared_ptr<client::Cluster>& given) const {
  const auto cluster = given ? Result<std::shared_ptr<client::Cluster>>(given) : member_.connection();
  if (!cluster) return cluster.failure();
  const meta::Table wanted = definition(what_);
  const auto table = (*cluster)->known_table(wanted.name);
  if (!table) return table.failure();
  if (!std::ranges::equal(table->definition().columns, wanted.columns, meta::same_type))
    return {Error::bad_definition, fmt::format("table '{}' has other columns than the engine needs", table->name())};
  return Opened{*cluster, *table};
}

Failure ObjectStore::create_if_missing() const {
  const auto before = member_.catalog();
  if (!before || exists(**before)) return before.failure();
  const Failure failure = member_.create_table(definition(what_));
  const auto after = member_.catalog();
  return after && exists(**after) ? Failure{} : failure;  // another server may have been first
}

Result<bool> ObjectStore::has_changed(client::Cluster& cluster, const client::Table& table) const {
  const auto without_snapshot = [&](const client::ScanOptions& o) { return cluster.scan_fragments(table, o); };
  const auto sums =
      client::Aggregates::compute(table, {.aggregates = {{client::Function::sum, kStampColumn}}}, without_snapshot);
  if (!sums) return sums.failure();
  std::uint64_t sum = 0;
  for (const auto& [name, entry] : entries_) sum += entry.stamp;
  return sums->count(0, 0) != entries_.size() || sums->text(0, 0).value_or("0") != std::to_string(sum);
}

Result<std::set<ObjectName>> ObjectStore::read(client::Snapshot& snapshot, const client::Table& table) {
  std::map<ObjectName, Entry> changed;
  std::set<ObjectName> names;
  for (const auto& [name, entry] : entries_) names.insert(name);
  auto rows = snapshot.scan(table);
  for (Bytes image;;) {
    const Result<bool> more = rows ? rows->next(&image) : rows.failure();
    if (!more) return more.failure();
    if (!*more) break;
    const auto get = [&](ObjectColumn column) { return table.shape().get(image, column); };
    ObjectName name = object_in(table.shape(), image).first;
    if (entries_.contains(name) && entries_.at(name).stamp == get(kStampColumn).u) {
      names.erase(name);
      continue;
    }
    Entry& entry =
        changed[name] = {{}, get(kStatementColumn).u, get(kServerColumn).u, get(kStampColumn).u, get(kWrittenColumn).u};
    names.insert(std::move(name));
    if (get(kStateColumn).is_null()) continue;
    std::string& state = entry.state.emplace();
    if (Failure f = snapshot.read_value(table, get(kStateColumn), [&](Bytes piece) { state += piece; })) return f;
  }
  for (const ObjectName& name : names) entries_.erase(name);
  entries_.merge(changed);
  return names;
}

Result<std::set<ObjectName>> ObjectStore::refresh(const meta::Catalog& catalog) {
  if (catalog.version == 0) return {Error::unreachable, member_.check_contact().text};
  if (!exists(catalog)) return entries_.clear(), std::set<ObjectName>();
  if (Failure failure = member_.check_contact()) return failure;
  const Result<Opened> opened = open();
  if (opened.error() == Error::bad_definition) return std::set<ObjectName>();  // no server can have written to it
  if (!opened) return opened.failure();
  const Result<bool> changed = has_changed(*opened->cluster, opened->table);
  if (!changed) return changed.failure();
  if (!*changed) return std::set<ObjectName>();
  auto snapshot = opened->cluster->snapshot();
  return snapshot ? read(*snapshot, opened->table) : snapshot.failure();
}

Failure ObjectStore::put(client::Transaction& x, const client::Table& table, const ObjectName& name, const Entry& entry,
                         bool if_unchanged) const {
  const auto key = key_of_object(name);
  std::string image;
  const Result<bool> found = x.read(table, key, &image, client::Lock::exclusive);
  if (!found) return found.failure();
  const std::uint64_t stamp = *found ? table.shape().get(image, kStampColumn).u : 0;
  const bool has_moved = stamp != (entries_.contains(name) ? entries_.at(name).stamp : 0);
  if (entry.stamp == 0) return has_moved ? Failure{} : x.remove(table, key);
  if (if_unchanged && has_moved) return {Error::version_moved, {}};
  std::uint64_t written_s = entry.written_s;
  if (name.is_event() && *found && !table.shape().get(image, kStateColumn).is_null())
    written_s = std::max(written_s, table.shape().get(image, kWrittenColumn).u);
  return x.write(table, {{key[0], key[1], key[2], Value::of_uint(entry.stamp), Value::of_uint(entry.statement),
                          Value::of_uint(entry.server), Value::of_uint(written_s),
                          entry.state ? Value::of_bytes(*entry.state) : Value::null()}});
}

void ObjectStore::stamp(Entries* entries) const {
  const std::uint64_t now_s = member_.unix_now_s();
  for (auto& [name, entry] : *entries) {
    entry.stamp = std::uint64_t{member_.random()} + 1;
    const bool has_other_use = entry.state && (name.is_event() || name.family() == kTriggers);
    if (!has_other_use) entry.written_s = now_s;
  }
  for (const auto& [name, old] : entries_) {
    if (!old.state && old.written_s + kDropRemembered_s < now_s) entries->try_emplace(name);  // its row goes
  }
}

Failure ObjectStore::write(std::map<ObjectStore*, Entries> parts, bool if_unchanged) {
  constexpr Time kPatience = 5 * kSecond;
  Member& member = parts.begin()->first->member_;
  const meta::LeaseId lease = member.lease();
  std::map<ObjectStore*, client::Table> tables;
  std::shared_ptr<client::Cluster> cluster;
  for (auto& [store, entries] : parts) {
    if (Failure failure = store->create_if_missing()) return failure;
    const Result<Opened> opened = store->open(cluster);
    if (!opened) return opened.failure();
    cluster = opened->cluster;
    tables.emplace(store, opened->table);
    store->stamp(&entries);
  }
  Failure failure = client::Retry(*cluster, kPatience).also(client::Remedy::restart_snapshot).run([&] {
    client::Transaction x = cluster->begin({client::Isolation::repeatable_read, kPatience});
    for (const auto& [store, entries] : parts) {
      for (const auto& [name, entry] : entries) {
        if (Failure refused = store->put(x, tables.at(store), name, entry, if_unchanged)) return refused;
      }
    }
    // Without the lease, the statement has lost its lock, and the rows may hold a later change.
    if (Failure lapse = member.await_current()) return lapse;
    if (member.lease() != lease) return Failure{Error::fenced, {}};
    return x.commit(true);
  });
  if (failure) return failure;
  (void)cluster->wait_for_record(kPatience);  // the objects have changed in any case
  for (auto& [store, entries] : parts) {
    for (auto& [name, entry] : entries)
      entry.stamp == 0 ? void(store->entries_.erase(name)) : void(store->entries_[name] = std::move(entry));
  }
  return {};
}

// The stamp stays, so no server reads the row again.
Result<bool> ObjectStore::claim_run(const ObjectName& event, std::uint64_t due_s) const {
  constexpr Time kLockWait = 100 * kMillisecond;
  if (Failure failure = member_.check_contact()) return failure;
  const Result<Opened> opened = open();
  if (!opened) return opened.failure();
  const client::Table& table = opened->table;
  const auto key = key_of_object(event);
  client::Transaction x = opened->cluster->begin({client::Isolation::read_committed, kLockWait});
  std::string image;
  const Result<bool> found = x.read(table, key, &image, client::Lock::exclusive);
  if (!found) return found.failure();
  if (!*found || !entries_.contains(event)) return false;
  if (table.shape().get(image, kWrittenColumn).u >= due_s) return false;
  if (table.shape().get(image, kStampColumn).u != entries_.at(event).stamp) return {Error::version_moved, {}};
  const std::pair<std::uint16_t, Value> claim[] = {{kWrittenColumn, Value::of_uint(due_s)}};
  if (Failure failure = x.update(table, key, claim)) return failure;
  if (Failure failure = x.commit()) return failure;
  return true;
}

}  // namespace ndb::objects
