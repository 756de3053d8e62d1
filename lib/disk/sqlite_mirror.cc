#include "disk/sqlite_mirror.h"

#include <set>

#include "base/text.h"
#include "meta/catalog.h"
#include "os/files.h"

namespace ndb::os {

namespace {

template <class Numbers>
std::string listed(const Numbers& numbers) {
  std::string s;
  for (auto n : numbers) s += fmt::format("{}{}", s.empty() ? "" : ",", n);
  return s;
}

bool write_nodes(SqliteFile& file, const meta::Catalog& c) {
  SqliteStatement node(file,
                       "INSERT INTO nodes(id, type, host, disabled, node_group, state, "
                       "incarnation, raft_id, address, port, "
                       "workers, generation) VALUES(?,?,?,?,?,?,?,?,?,?,?,?)");
  for (const auto& [id, n] : c.nodes) {
    node.number(id).text(meta::name_of(n.type)).text(n.host).number(n.disabled ? 1 : 0);
    if (n.group == kNoGroup)
      node.null();
    else
      node.number(n.group);
    node.text(meta::name_of(n.state)).number(n.incarnation).number(n.raft_id).text(n.address).number(n.port);
    if (!node.number(n.workers).number(n.generation).done()) return false;
  }
  SqliteStatement group(file, "INSERT INTO node_groups(id, members, view) VALUES(?,?,?)");
  for (const auto& [id, g] : c.groups) {
    if (!group.number(id).text(listed(g.members)).number(g.view).done()) return false;
  }
  return true;
}

// The number of its fragments, and their node groups.
std::pair<std::uint64_t, std::string> placement_of(const meta::Table& t) {
  std::set<GroupId> groups;
  std::uint64_t fragments = 0;
  for (GroupId g : t.distribution.groups) {
    if (g == kNoGroup) continue;
    groups.insert(g);
    ++fragments;
  }
  return {fragments, listed(groups)};
}

bool write_table(SqliteStatement& table, const meta::Table& t) {
  std::string columns, key;
  for (const auto& column : t.columns) {
    columns += (columns.empty() ? "" : ", ") + column.name + " " + meta::name_of(column.type);
  }
  for (auto number : t.primary_key) key += (key.empty() ? "" : ", ") + t.columns[number].name;
  const auto [fragments, groups] = placement_of(t);
  table.number(t.id).text(t.name).text(columns).text(key).number(fragments).text(groups);
  return table.text(meta::name_of(t.distribution.phase)).done();
}

// Writes only changed tables: there may be many.
bool write_tables(SqliteFile& file, const meta::Tables& before, const meta::Tables& now) {
  SqliteStatement put(file,
                      "INSERT OR REPLACE INTO tables(id, name, columns, primary_key, fragments, node_groups, phase) "
                      "VALUES(?,?,?,?,?,?,?)");
  SqliteStatement drop(file, "DELETE FROM tables WHERE id = ?");
  bool good = true;
  before.map().differences(now.map(), [&](TableId id, const auto*, const auto* table) {
    good = good && (table == nullptr ? drop.number(id).done() : write_table(put, **table));
  });
  return good;
}

bool write_generations(SqliteFile& file, const meta::Catalog& before, const meta::Catalog& now) {
  SqliteStatement put(file,
                      "INSERT OR REPLACE INTO generations(number, committed, who, source, message, present) "
                      "VALUES(?,?,?,?,?,0)");
  SqliteStatement drop(file, "DELETE FROM generations WHERE number = ?");
  bool good = true;
  before.generations.differences(now.generations, [&](std::uint32_t number, const auto*, const auto* generation) {
    if (generation == nullptr) {
      good = good && drop.number(number).done();
      return;
    }
    const meta::Generation& g = **generation;
    put.number(number).text(utc_text(g.when_s * 1000000000).substr(0, 19)).text(g.who).text(g.source);
    good = good && put.text(g.message).done();
  });
  return good && SqliteStatement(file, "UPDATE generations SET present = (number = ?)").number(now.generation).done();
}

bool write_jobs(SqliteFile& file, const meta::Catalog& c) {
  SqliteStatement job(file,
                      "INSERT INTO jobs(id, kind, state, table_name, phase, started, error, "
                      "detail, rows_to_move, rows_moved)"
                      " VALUES(?,?,?,?,?,?,?,?,?,?)");
  for (const auto& [id, j] : c.jobs) {
    job.number(id).text("reorganise").text(meta::name_of(j.state)).text(j.table_name).text(meta::name_of(j.phase));
    job.text(utc_text(j.started_s * 1000000000).substr(0, 19)).number(static_cast<std::uint64_t>(j.error));
    if (!job.text(j.detail).number(j.rows_to_move).number(j.rows_moved).done()) return false;
  }
  return true;
}

// Compares what every release has written alike.
bool mirror_shows(SqliteFile& file, const meta::Catalog& c) {
  SqliteStatement tables(file, "SELECT id, name, fragments, node_groups FROM tables ORDER BY id");
  for (const auto& [id, t] : c.tables) {
    if (!tables.row() || tables.number_at(0) != id || tables.blob_at(1) != t->name) return false;
    if (placement_of(*t) != std::pair(tables.number_at(2), tables.blob_at(3))) return false;
  }
  SqliteStatement jobs(file, "SELECT id FROM jobs ORDER BY id");
  for (const auto& [id, j] : c.jobs) {
    if (!jobs.row() || jobs.number_at(0) != id) return false;
  }
  return !tables.row() && !jobs.row();
}

// Only version 0.1 created this column, and only it fills it.
bool has_encoded_column(SqliteFile& file) { return SqliteStatement(file, "SELECT encoded FROM catalog").good(); }

}  // namespace

bool is_mirror_of_0_1(SqliteFile& file) {
  return SqliteStatement(file, "SELECT 1 FROM catalog WHERE encoded IS NOT NULL").row();
}

bool disown_mirror(SqliteFile& file) {
  return !has_encoded_column(file) || file.run("UPDATE catalog SET encoded = NULL");
}

log::Mirror read_mirror(SqliteFile& file) {
  SqliteStatement head(file, "SELECT version FROM catalog");
  return {has_encoded_column(file), is_mirror_of_0_1(file), head.row() ? head.number_at(0) : 0,
          [&file](const meta::Catalog& c) { return mirror_shows(file, c); }};
}

bool create_mirror_tables(SqliteFile& file) {
  return file.run(
      "CREATE TABLE catalog(id INTEGER PRIMARY KEY CHECK(id = 1), version INTEGER, cluster_id "
      "INTEGER, name TEXT,"
      " started INTEGER, generation INTEGER);"
      "CREATE TABLE nodes(id INTEGER PRIMARY KEY, type TEXT, host TEXT, disabled INTEGER, "
      "node_group INTEGER, state TEXT,"
      " incarnation INTEGER, raft_id INTEGER, address TEXT, port INTEGER, workers INTEGER, "
      "generation INTEGER);"
      "CREATE TABLE node_groups(id INTEGER PRIMARY KEY, members TEXT, view INTEGER);"
      "CREATE TABLE tables(id INTEGER PRIMARY KEY, name TEXT, columns TEXT, primary_key TEXT, "
      "fragments INTEGER,"
      " node_groups TEXT, phase TEXT);"
      "CREATE TABLE jobs(id INTEGER PRIMARY KEY, kind TEXT, state TEXT, table_name TEXT, phase "
      "TEXT, started TEXT,"
      " error INTEGER, detail TEXT, rows_to_move INTEGER, rows_moved INTEGER);"
      "CREATE TABLE generations(number INTEGER PRIMARY KEY, committed TEXT, who TEXT, source TEXT, "
      "message TEXT,"
      " present INTEGER);");
}

bool write_mirror(SqliteFile& file, const meta::Catalog* before, const meta::Catalog& now) {
  static const meta::Catalog nothing;
  if (!file.run("DELETE FROM catalog; DELETE FROM nodes; DELETE FROM node_groups; DELETE FROM jobs;")) return false;
  if (before == nullptr && !file.run("DELETE FROM tables; DELETE FROM generations;")) return false;
  const meta::Catalog& old = before == nullptr ? nothing : *before;
  SqliteStatement whole(file,
                        "INSERT INTO catalog(id, version, cluster_id, name, started, generation) VALUES(1,?,?,?,?,?)");
  whole.number(now.version).number(now.cluster_id).text(now.name).number(now.started ? 1 : 0).number(now.generation);
  return whole.done() && write_nodes(file, now) && write_tables(file, old.tables, now.tables) &&
         write_jobs(file, now) && write_generations(file, old, now);
}

}  // namespace ndb::os
