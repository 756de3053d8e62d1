#include "replay/restoration.h"

#include <algorithm>
#include <numeric>

#include "base/hash.h"
#include "base/text.h"
#include "meta/declared.h"
#include "view/numbers.h"
#include "admin/schema.h"
#include "client/side_table.h"
#include "replay/constraints.h"
#include "replay/object_table.h"
#include "replay/tool_executor.h"
#include "schema/digests.h"
#include "schema/field_notes.h"
#include "schema/server_image.h"

namespace ndb::restore {

bool has_column(const meta::Table& t, const std::string& name) { return t.column(name) >= 0; }

Failure Restoration::print_row(const Restored& table, const std::vector<loading::TextField>& fields) const {
  if (options_.print_fields) return options_.print_fields(table, fields);
  std::string line;
  loading::put_tsv(&line, table.from);
  for (const loading::TextField& f : fields) {
    line += '\t';
    f.kind == loading::TextField::Kind::null ? void(line += loading::kTsvNull) : loading::put_tsv(&line, f.text);
  }
  options_.print_line(line);
  return {};
}

static bool may_round(const meta::Column& from, const meta::Column& to) {
  using meta::Type;
  if (to.type == Type::float32) return from.type != Type::float32;
  if (to.type == Type::float64)
    return from.type == Type::decimal || from.type == Type::bigint || from.type == Type::ubigint;
  const bool timed = from.type == Type::datetime || from.type == Type::timestamp;
  if (to.type == Type::date) return timed;
  const bool fractions =
      to.type == Type::decimal || to.type == Type::time || to.type == Type::datetime || to.type == Type::timestamp;
  return fractions && (from.type == Type::float32 || from.type == Type::float64 || from.scale > to.scale);
}

Failure Restoration::check_columns(const meta::Table& then, const meta::Table& now) const {
  if (Failure f = schema::check_digests(then, now))
    return {f.error, f.sentence() + "; --rename restores into a new table"};
  for (const meta::Column& c : then.columns) {
    if (is_dropped(c)) continue;
    if (const int i = now.column(c.name); i >= 0 && may_round(c, now.columns[static_cast<std::size_t>(i)])) {
      tool_.note(fmt::format(
          "warning: column '{}' of table '{}' keeps fewer digits than the backup's, so values may be rounded", c.name,
          now.name));
    }
    if (has_column(now, c.name) || schema::is_digest(c) || options_.exclude_missing_columns) continue;
    return {Error::no_such_column,
            fmt::format("table '{}' lacks the backup's column '{}'; --exclude-missing-columns leaves it out, and "
                        "--rename restores into a new table",
                        now.name, c.name)};
  }
  if (!now.server_rule.empty() && now.server_image != then.server_image) {
    tool_.note(
        fmt::format("warning: table '{}' has changed since the backup, and only MariaDB can apply {}; "
                    "to be safe, restore with --rename, and copy the rows in MariaDB",
                    now.name, now.server_rule));
  }
  for (const meta::Column& c : now.columns) {
    if (!has_column(then, c.name) && now.server_rule == fmt::format("the generated column \"{}\"", c.name)) {
      return {Error::no_such_column, fmt::format("table '{}': the backup lacks {}; --rename restores into a new table",
                                                 now.name, now.server_rule)};
    }
    if (Failure f = has_column(then, c.name) ? Failure{} : schema::check_default_is_known(now, c))
      return {f.error, fmt::format("table '{}': the backup lacks column '{}', whose default only MariaDB can compute; "
                                   "--rename restores into a new table",
                                   now.name, c.name)};
    if (has_column(then, c.name) || c.nullable || c.default_value || c.now_by_default || c.old_rows) continue;
    return {Error::no_such_column,
            fmt::format("table '{}': the backup has no column '{}', which cannot be null and has no default; "
                        "--rename restores into a new table",
                        now.name, c.name)};
  }
  return {};
}

// An existing table keeps its definition.
static void warn_of_lost_keys(admin::Client& tool, const meta::Table& then, const meta::Table& now) {
  for (const meta::ForeignKey& key : then.foreign) {
    const auto is_alike = [&](const meta::ForeignKey& k) { return now.names(k.columns) == then.names(key.columns); };
    if (std::ranges::none_of(now.foreign, is_alike))
      tool.note(fmt::format("warning: table '{}' exists, and lacks the backup's foreign key '{}'", now.name, key.name));
  }
}

static void warn_of_view(admin::Client& tool, client::Cluster& cluster, const meta::Table& t) {
  const auto objects = cluster.known_table(kObjectsTable);
  if (!objects) return;
  const std::string database = sql_database(t.database);
  client::Transaction x = cluster.begin();
  const auto view =
      read_object(cluster, x, *objects, {"VIEW", database, std::string(own_name(t))}, client::Lock::shared);
  if (view && view->has_value())
    tool.note(fmt::format("warning: a view of the same name hides table '{}' in MariaDB; drop the view", t.name));
}

static std::uint64_t bytes_beside_image(const meta::Table& t) {
  constexpr std::uint64_t kRowOverhead = 32, kOrderedBytes = 12, kUniqueBytes = 56;
  return kRowOverhead + t.ordered.size() * kOrderedBytes + (t.unique.size() + t.global_indexes()) * kUniqueBytes;
}

bool Restoration::surely_fits(const std::map<std::uint32_t, meta::Table>& definitions) {
  std::uint64_t longest = 0;
  for (const auto& [id, t] : definitions) {
    if (t.has_long_values() || !t.fulltext.empty()) return false;
    std::uint64_t bytes = bytes_beside_image(t);
    for (const meta::Column& column : t.columns) bytes += bytes_max(column);
    longest = std::max(longest, bytes);
  }
  const view::RoomVerdict verdict = room_.judge(0, rows_ * longest);
  return !verdict.refusal && verdict.warning.empty();
}

// A table that exists may have the rows already, so only the watch can tell about it.
Failure Restoration::check_memory(const std::map<std::uint32_t, meta::Table>& definitions,
                                  const std::deque<std::uint32_t>& missing) {
  constexpr std::uint64_t kRemnantBytes = 32;
  std::uint64_t shared = 0, replicated = 0, images = 0;
  for (const std::uint32_t id : missing) {
    const meta::Table& t = definitions.at(id);
    const Restored& r = restored_[id];
    const std::uint64_t in_memory = wants_disk(t) ? r.rows * kRemnantBytes : r.bytes;
    (t.fully_replicated ? replicated : shared) += in_memory + r.rows * bytes_beside_image(t);
  }
  for (auto& [id, r] : restored_) {
    images += r.bytes;
    if (!options_.dry_run) r.rows = 0;  // they are counted again as they are sent
  }
  room_.expect(images);
  if (!options_.data || shared + replicated == 0) return {};
  const view::RoomVerdict verdict = room_.judge(shared, replicated);
  if (!verdict.warning.empty()) tool_.note("warning: " + verdict.warning);
  return verdict.refusal;
}

Failure Restoration::create_tables(std::map<std::uint32_t, meta::Table> definitions, bool derived) {
  if (options_.inspect) return options_.inspect(definitions), Failure{};
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  const auto catalog = (*cluster)->catalog();
  restart_ = client::last_restart(*catalog);
  for (auto& [id, r] : restored_) {
    if (catalog->feature_level < meta::kLevelWithJournal) r.provenance = {};
  }
  if (Failure f = name_tables(*catalog, &definitions)) return f;
  std::deque<std::uint32_t> missing;
  std::set<std::string> databases;
  for (const auto& [id, t] : definitions) {
    if (const meta::Table* now = catalog->table(t.name)) {
      if (options_.tables_are_new)
        return {Error::table_exists, "table '" + t.name + "' already exists; drop it, or leave out --restore-meta"};
      if (Failure f = check_columns(t, *now)) return f;
      if (options_.schema && restored_[id].from == t.name) warn_of_lost_keys(tool_, t, *now);
    } else if (options_.exclude_missing_tables) {
      restored_.erase(id);
      selection_.tables.erase(id);
    } else if (!options_.schema) {
      return {Error::no_such_table, "no such table: '" + t.name + "'; restore the schema first"};
    } else if (Failure f = derived ? meta::check_definition(t) : Failure{}) {  // before the first one is made
      return {f.error,
              "table '" + restored_[id].from + "': " + f.sentence() + "; create a table that fits, and repeat"};
    } else {
      warn_of_view(tool_, **cluster, t);
      missing.push_back(id);
      databases.insert(t.database);
    }
  }
  if (Failure f = check_memory(definitions, missing)) return f;
  if (options_.dry_run) return {};
  ToolExecutor of_tool(tool_, **cluster, options_.load.patience);
  schema::Executor& executor = of_tool.get();
  if (Failure f = create_databases(executor, *catalog, std::move(databases))) return f;
  if (Failure f = create_tablespaces(executor, *catalog, &definitions, missing)) return f;
  return create_missing(executor, *catalog, definitions, std::move(missing), derived);
}

bool Restoration::restores(const std::string& table) const {
  return std::ranges::any_of(restored_, [&](const auto& r) { return r.second.name == table; });
}

// A copy beside its original gets no key to the original's parent, because that would restrict the parent's changes.
const meta::Table* Restoration::existing_parent(const meta::Catalog& catalog, const Restored& child,
                                                const std::string& parent) const {
  for (const auto& [from, to] : options_.prefixes) {
    if (lowered(parent).starts_with(lowered(from) + ".")) return catalog.table(to + parent.substr(from.size()));
  }
  return catalog.table(child.from) == nullptr ? catalog.table(parent) : nullptr;
}

// The cluster refuses some foreign keys of NDB, and those whose parent has changed since the backup. The table is
// created without those.
Failure Restoration::create_table(schema::Executor& executor, meta::Table t, bool derived, Restored* r) {
  while (true) {
    const Failure refusal = executor.in_turn([&] { return admin::create_table(tool_, t, true, r->provenance); });
    if (!refusal) return r->created = tool_.last_reply().value("changed") == "1", Failure{};
    const std::string why = refusal.sentence();
    const auto key = std::ranges::find_if(t.foreign, [&](const meta::ForeignKey& k) {
      const bool is_outside = !k.unchecked && !restores(k.parent);
      if (!derived && !is_outside) return false;
      if (refusal.error == Error::not_authorised) return why.ends_with("'" + k.parent + "'");
      return refusal.error == Error::illegal_change ? k.unchecked : why.starts_with("foreign key \"" + k.name + '"');
    });
    if (key == t.foreign.end()) return {refusal.error, "table '" + t.name + "': " + why};
    tool_.note(fmt::format("warning: table '{}' loses its foreign key '{}': {}", t.name, key->name, why));
    t.foreign.erase(key);
  }
}

// Parents come first, and one table of a cycle waits for its parents. A foreign key is left out if its parent is
// neither restored nor in the cluster, unless it had none in the backup either.
Failure Restoration::create_missing(schema::Executor& executor, const meta::Catalog& catalog,
                                    const std::map<std::uint32_t, meta::Table>& definitions,
                                    std::deque<std::uint32_t> missing, bool derived) {
  for (std::size_t deferred = 0; !missing.empty();) {
    const std::uint32_t id = missing.front();
    missing.pop_front();
    meta::Table t = definitions.at(id);
    bool waits = false;
    std::vector<meta::ForeignKey> lost;
    for (meta::ForeignKey key : std::exchange(t.foreign, {})) {
      const auto parent = std::ranges::find(restored_, key.parent, [](const auto& r) { return r.second.from; });
      if (parent != restored_.end()) {
        key.unchecked = std::ranges::count(missing, parent->first) > 0;
        waits = waits || key.unchecked;
        key.parent = parent->second.name;
      } else if (const meta::Table* existing = existing_parent(catalog, restored_[id], key.parent)) {
        key.parent = existing->name;
      } else if (!key.unchecked) {
        lost.push_back(std::move(key));
        continue;
      }
      t.foreign.push_back(std::move(key));
    }
    if (waits && deferred++ <= missing.size()) {
      missing.push_back(id);
      continue;
    }
    deferred = 0;
    for (const meta::ForeignKey& key : lost) {
      tool_.note(fmt::format("warning: table '{}' loses its foreign key '{}': table '{}' is not restored", t.name,
                             key.name, key.parent));
    }
    if (Failure f = create_table(executor, std::move(t), derived, &restored_[id])) return f;
  }
  return {};
}

Failure Restoration::load_row(Restored& r, Bytes image, Bytes long_values) {
  if (room_.add_row(image.size())) {
    if (Failure f = loader_->finish()) return f;
    if (Failure f = room_.look()) return f;
  }
  r.checksums.push_back(block_hash(image));
  return loader_->add({&place_, r.rows, long_values}, image);
}

Failure Restoration::verify() {
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  for (const auto& [id, r] : restored_) {  // the backup may have no counter for the column that is numbered here
    const auto table = (*cluster)->known_table(r.name);
    if (r.created || !table) continue;
    const auto& columns = table->definition().columns;
    const auto numbered = std::ranges::find_if(columns, &meta::Column::auto_increment);
    if (numbered == columns.end()) continue;
    const auto column = static_cast<std::uint16_t>(numbered - columns.begin());
    if (Failure f = client::SideTable(**cluster, *table).recount(column)) return f;
  }
  if (Failure f = (*cluster)->wait_for_disks(options_.load.patience != 0 ? options_.load.patience : kNever / 2))
    return f;
  if (client::last_restart(*(*cluster)->catalog()) > restart_)
    return {Error::outcome_unknown, "the cluster has restarted meanwhile, which may have undone some of the rows"};
  for (auto& [id, r] : restored_) {
    if (r.rejected != 0 || share_) continue;
    const auto reply = tool_.ask("ndb describe table", {{"name", r.name}});
    const auto table = reply ? admin::JsonValue::parse(reply->bulk) : reply.failure();
    if (!table) return table.failure();
    std::uint64_t rows = 0, checksum = 0;
    for (const admin::JsonValue& fragment : (*table)["distribution"]["fragments"].items) {
      for (const admin::JsonValue& replica : fragment["replicas"].items) {
        if (replica["role"].text != "primary") continue;
        rows += replica["rows"].number();
        checksum += std::strtoull(replica["checksum"].text.c_str(), nullptr, 16);
      }
    }
    std::vector<std::uint64_t> sent = std::move(r.checksums);
    if (sent.size() != rows) {  // the files of a data node may be there twice
      std::sort(sent.begin(), sent.end());
      sent.erase(std::unique(sent.begin(), sent.end()), sent.end());
    }
    r.verified = sent.size() == rows && std::accumulate(sent.begin(), sent.end(), std::uint64_t{0}) == checksum;
    if (r.verified) continue;
    const auto now = (*cluster)->known_table(r.name);
    const bool has_shorter_rows = !r.created && now && now->definition().added != 0;  // they have other checksums
    if (has_shorter_rows && sent.size() == rows) continue;
    const std::string text =
        fmt::format("table '{}' differs from the backup: it has {} rows, the backup {}; others may have written to it",
                    r.name, rows, sent.size());
    if (r.created) return {Error::verify_failed, text};
    tool_.note("warning: " + text);
  }
  return {};
}

Failure Restoration::check_constraints() {
  constexpr std::size_t kNamed = 10;
  if (share_ && !options_.check_only) return {};
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  std::vector<std::string> tables;
  for (const auto& [id, r] : restored_) tables.push_back(r.name);
  const auto found = find_violations(**cluster, tables, kNamed);
  if (!found) {
    return {found.error(),
            "the rows are restored, but their constraints could not be tested: " + found.failure().sentence()};
  }
  violations_ = found->count;
  if (violations_ == 0) return {};
  for (const Failure& violation : found->first) tool_.note(violation.sentence());
  const std::string summary = fmt::format("the tables have {} {} of foreign keys or CHECK constraints",
                                          view::show_count(violations_), violations_ == 1 ? "violation" : "violations");
  if (!options_.accept_violations) {
    return {
        found->first.front().error,
        summary + "; the restored rows stay: correct them, restore their parents, or repeat with --accept-violations"};
  }
  tool_.note("warning: " + summary);
  return {};
}

Failure Restoration::open_loader(Restored& r, Loading how) {
  auto servers = admin::find_connectstring(tool_.connectstring);
  if (!servers) return servers.failure();
  client::ClientOptions client = admin::client_options(*servers);
  client.slots = static_cast<std::uint32_t>(options_.load.inflight);
  client.replays = how != Loading::values;
  place_ = r.name;
  loading::LoadOptions load = options_.load;
  load.unchecked = true;
  // A share cannot tell whether a row of another share refers to a value that one of its own gives up.
  load.restores = how == Loading::images && !share_;
  load.only_compares = how == Loading::comparison;
  // A cluster that is to follow another one takes its objects, also in place of those that it remembers as dropped.
  const bool takes_objects = options_.restore_epoch && (r.name == kObjectsTable || r.name == kAccountsTable);
  load.replace = (load.replace || takes_objects) && !load.only_compares;
  const char* conflict = load.only_compares
                             ? "a row of the backup is missing, or has other values"
                             : "a row with this primary key exists already, with other values; see --replace";
  loader_ = std::make_unique<loading::Loader>(
      std::move(client), load,
      [this, &r, conflict](const loading::Origin& row, loading::LoadResult load_result, Error e) -> Failure {
        r.written += load_result == loading::LoadResult::loaded;
        r.there += load_result == loading::LoadResult::there;
        if (load_result == loading::LoadResult::loaded || load_result == loading::LoadResult::there) return {};
        r.rejected++;
        r.unused += row.raw;
        reject("table '" + r.name +
               "': " + (load_result == loading::LoadResult::conflict ? conflict : std::string(error_info(e).sentence)));
        return {};
      });
  return loader_->open_table(r.name);
}

Failure Restoration::close_loader() {
  if (!loader_) return {};
  const Failure f = loader_->finish();
  loader_.reset();
  return f;
}

}  // namespace ndb::restore
