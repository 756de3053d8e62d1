#include "replay/restoration.h"

#include <algorithm>
#include <numeric>

#include "base/hash.h"
#include "base/text.h"
#include "meta/declared.h"
#include "view/json_value.h"
#include "view/letters.h"
#include "view/numbers.h"
#include "admin/schema.h"
#include "client/side_table.h"
#include "client/constraints/violations.h"
#include "replay/object_table.h"
#include "replay/tool_executor.h"
#include "schema/digests.h"
#include "meta/field_notes.h"
#include "meta/server_image.h"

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

Failure Restoration::find_changed_values(std::uint32_t id, const meta::Table& then, const meta::Table& now) {
  for (std::uint16_t i = 0; i < then.columns.size(); i++) {
    const std::string& name = then.columns[i].name;
    const int place = is_dropped(then.columns[i]) ? -1 : now.column(name);
    if (place < 0) continue;
    const NotedColumn from(then, then.columns[i]), to(now, now.columns[static_cast<std::size_t>(place)]);
    if (!may_change_values(from, to)) continue;
    std::optional<std::string> changed;
    const auto test = [&](const BackupValue& value) {
      if (changed || keeps_value(from, to, value)) return;
      changed = value.is_null ? "NULL" : fmt::format("'{:.60}'", view::printable(std::string(value.text)));
    };
    if (Failure f = each_value(id, i, test)) return f;
    if (!changed) continue;
    losses_.add(fmt::format("column '{}' of table '{}' cannot keep the backup's value {}", name, now.name, *changed));
  }
  return {};
}

Failure Restoration::check_columns(const meta::Table& then, const meta::Table& now) {
  if (Failure f = schema::check_digests(then, now))
    return {f.error, f.sentence() + "; --rename restores into a new table"};
  for (const meta::Column& c : then.columns) {
    if (is_dropped(c)) continue;
    if (has_column(now, c.name) || schema::is_digest(c) || options_.exclude_missing_columns) continue;
    return {Error::no_such_column,
            fmt::format("table '{}' lacks the backup's column '{}'; --exclude-missing-columns leaves it out, and "
                        "--rename restores into a new table",
                        now.name, c.name)};
  }
  if (options_.data && !now.server_rule.empty() && now.server_image != then.server_image) {
    losses_.add(
        fmt::format("table '{}' has changed since the backup, and only MariaDB can apply {}; "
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

Failure Restoration::check_existing(std::uint32_t id, const meta::Table& then, const meta::Table& now) {
  if (options_.tables_are_new)
    return {Error::table_exists, "table '" + then.name + "' already exists; drop it, or leave out --restore-meta"};
  if (Failure f = check_columns(then, now)) return f;
  if (options_.schema && restored_.at(id).from == then.name) find_missing_constraints(then, now);
  return options_.data ? find_changed_values(id, then, now) : Failure{};
}

static bool is_hidden_by_view(client::Cluster& cluster, const meta::Table& t) {
  const auto objects = cluster.known_table(kObjectsTable);
  if (!objects) return false;
  const std::string database = sql_database(t.database);
  client::Transaction x = cluster.begin();
  const auto view =
      read_object(cluster, x, *objects, {"VIEW", database, std::string(own_name(t))}, client::Lock::shared);
  return view && view->has_value();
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
    const std::uint64_t in_memory = wants_disk(t) ? r.rows * kRemnantBytes : r.bytes - r.saved_bytes;
    (t.fully_replicated ? replicated : shared) += in_memory + r.rows * bytes_beside_image(t);
    shared += r.word_bytes;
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
  if (Failure f = name_tables(*catalog, &definitions)) return f;
  std::deque<std::uint32_t> missing;
  std::set<std::string> databases;
  for (const auto& [id, t] : definitions) {
    if (const meta::Table* now = catalog->table(t.name)) {
      if (Failure f = check_existing(id, t, *now)) return f;
    } else if (options_.exclude_missing_tables) {
      restored_.erase(id);
      selection_.tables.erase(id);
    } else if (!options_.schema) {
      return {Error::no_such_table, "no such table: '" + t.name + "'; restore the schema first"};
    } else if (Failure f = derived ? meta::check_definition(t) : Failure{}) {  // before the first one is made
      return {f.error,
              "table '" + restored_[id].from + "': " + f.sentence() + "; create a table that fits, and repeat"};
    } else {
      if (is_hidden_by_view(**cluster, t))
        losses_.add(fmt::format("a view of the same name hides table '{}' in MariaDB; drop the view", t.name));
      missing.push_back(id);
      databases.insert(t.database);
    }
  }
  plan_foreign_keys(*catalog, &definitions, missing, derived);
  const std::vector<meta::Database> new_databases = plan_databases(*catalog, std::move(databases));
  if (Failure f = find_losses(**cluster, {missing.begin(), missing.end()})) return f;
  if (Failure f = losses_.refusal()) return f;
  if (Failure f = check_memory(definitions, missing)) return f;
  if (options_.dry_run) return {};
  ToolExecutor of_tool(tool_, **cluster, options_.load.patience);
  schema::Executor& executor = of_tool.get();
  if (Failure f = create_databases(executor, new_databases)) return f;
  if (Failure f = create_tablespaces(executor, *catalog, &definitions, missing)) return f;
  return create_missing(executor, definitions, std::move(missing));
}

// Only the cluster can tell that the certificate has no right to a parent.
Failure Restoration::create_table(schema::Executor& executor, meta::Table t, Restored* r) {
  while (true) {
    const Failure refusal = executor.in_turn([&] { return admin::create_table(tool_, t, true, r->provenance); });
    if (!refusal) return r->created = tool_.last_reply().value("changed") == "1", Failure{};
    const std::string why = refusal.sentence();
    const auto key = std::ranges::find_if(t.foreign, [&](const meta::ForeignKey& k) {
      if (refusal.error == Error::not_authorised) return why.ends_with("'" + k.parent + "'");
      return refusal.error == Error::illegal_change ? k.unchecked : why.starts_with("foreign key \"" + k.name + '"');
    });
    if (key == t.foreign.end()) return {refusal.error, "table '" + t.name + "': " + why};
    lose_foreign_key(t, *key, refusal);
    if (Failure f = losses_.refusal()) return f;
    t.foreign.erase(key);
  }
}

// Parents come first, and one table of a cycle waits for its parents.
Failure Restoration::create_missing(schema::Executor& executor, const std::map<std::uint32_t, meta::Table>& definitions,
                                    std::deque<std::uint32_t> missing) {
  for (std::size_t deferred = 0; !missing.empty();) {
    const std::uint32_t id = missing.front();
    missing.pop_front();
    meta::Table t = definitions.at(id);
    bool waits = false;
    for (meta::ForeignKey& key : t.foreign) {
      const auto is_parent = [&](std::uint32_t other) { return restored_.at(other).name == key.parent; };
      if (std::ranges::none_of(missing, is_parent)) continue;
      key.unchecked = true;
      waits = true;
    }
    if (waits && deferred++ <= missing.size()) {
      missing.push_back(id);
      continue;
    }
    deferred = 0;
    if (Failure f = create_table(executor, std::move(t), &restored_[id])) return f;
  }
  return {};
}

Failure Restoration::load_row(Restored& r, Bytes image, Bytes long_values) {
  if (room_.add_row(image.size())) {
    if (Failure f = loader_->finish()) return f;
    if (Failure f = room_.look()) return f;
  }
  r.checksums.push_back(block_hash(image));
  constexpr std::size_t kRowsOfLargeTable = 2048;
  if (r.checksums.size() == kRowsOfLargeTable && !only_compares_) indexes_.postpone(*loader_->table());
  return loader_->add({&place_, r.rows, long_values}, image);
}

Failure Restoration::await_durable(client::Cluster& cluster) const {
  const Time patience = options_.load.patience != 0 ? options_.load.patience : kNever / 2;
  Failure failure = options_.durable ? cluster.wait_for_seen_commits(restart_, patience) : Failure{};
  cluster.refresh();
  if (client::last_restart(*cluster.catalog()) > restart_)
    return {Error::outcome_unknown, "the cluster has restarted meanwhile, which may have undone some of the rows"};
  return failure;
}

Failure Restoration::verify() {
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  if (Failure f = indexes_.build(**cluster)) return f;
  for (const auto& [id, r] : restored_) {  // the backup may have no counter for the column that is numbered here
    const auto table = (*cluster)->known_table(r.name);
    if (r.created || !table) continue;
    const auto& columns = table->definition().columns;
    const auto numbered = std::ranges::find_if(columns, &meta::Column::auto_increment);
    if (numbered == columns.end()) continue;
    const auto column = static_cast<std::uint16_t>(numbered - columns.begin());
    if (Failure f = client::SideTable(**cluster, *table).recount(column)) return f;
  }
  if (Failure f = await_durable(**cluster)) return f;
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
  load.durable = false;  // see await_durable()
  load.unchecked = true;
  // A share cannot tell whether a row of another share refers to a value that one of its own gives up.
  load.restores = how == Loading::images && !share_;
  load.only_compares = only_compares_ = how == Loading::comparison;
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
