// ndb_desc and ndb_show_tables: the catalog in NDB's layout.
#include <algorithm>

#include "base/text.h"
#include "client/side_table.h"
#include "compat/layout.h"
#include "meta/catalog.h"
#include "meta/names.h"
#include "os/waiting.h"
#include "programs.h"

namespace ndb::cli {
namespace {

Result<std::string> partitions_layout(Tool& tool, const meta::Table& table, bool with_nodes) {
  const auto reply = tool.ask("ndb describe table", {{"name", table.name}});
  const auto described = reply ? JsonValue::parse(reply->bulk) : reply.failure();
  if (!described) return described.failure();
  std::string text = fmt::format(
      "-- Per partition info -- \nPartition\tRow count\tCommit count\tFrag fixed memory\tFrag varsized memory\t"
      "Extent_space\tFree extent_space\t{}\n",
      with_nodes ? "Nodes\t" : "");
  for (const JsonValue& f : (*described)["distribution"]["fragments"].items) {
    if (f["group"].is_null()) continue;
    text += fmt::format("{:<9}\t{:<9}\t{:<12}\t{:<17}\t{:<20}\t{:<13}\t{:<18}\t", f["fragment"].number(),
                        f["rows"].number(), 0, f["bytes"].number(), 0, 0, 0);
    std::string nodes = f["primary"].text;
    for (const JsonValue& backup : f["backups"].items) nodes += "," + backup.text;
    text += with_nodes ? nodes + "\t\n" : "\n";
  }
  return text + "\n";
}

Failure describe_table(Tool& tool, client::Cluster& cluster, const client::Table& table) {
  const compat::Arguments& a = ndb_arguments();
  const meta::Table& t = table.definition();
  print(fmt::format("-- {} --\n", meta::own_name(t)));
  if (a.flag("context"))
    print(fmt::format("Database: {}\nSchema: def\nName: {}\nTable id: {}\n", database_of(t), meta::own_name(t), t.id));
  print(compat::properties_layout(t) + compat::attributes_layout(t) + compat::indexes_layout(t));
  if (a.flag("autoinc") && std::ranges::any_of(t.columns, &meta::Column::auto_increment)) {
    const auto next = client::SideTable(cluster, table).peek_number();
    if (!next) return next.failure();
    print(fmt::format("-- AutoIncrement info --\nAutoIncrement: {}\n", *next));
  }
  if (a.flag("extra-partition-info")) {
    const auto partitions = partitions_layout(tool, t, a.flag("extra-node-info"));
    if (!partitions) return partitions.failure();
    print(*partitions);
  }
  if (a.flag("blob-info") && t.has_long_values()) {
    const meta::Table& side = table.side().definition();
    print("-- " + side.name + " --\n" + compat::properties_layout(side) + compat::attributes_layout(side));
  }
  for (const compat::IndexListing& index : compat::indexes_of(t)) {
    if (a.flag("index-info")) print(compat::index_layout(t, index));
  }
  return {};
}

// Error::no_such_table: there is no table, or with --table no index, of that name.
Failure describe_object(Tool& tool, client::Cluster& cluster, const std::string& name) {
  const auto table = named_table(cluster, ndb_arguments().text("table", name));
  if (!table) return table.failure();
  if (!ndb_arguments().has("table")) return describe_table(tool, cluster, *table);
  for (const compat::IndexListing& index : compat::indexes_of(table->definition())) {
    if (same_name(index.name, name)) return print(compat::index_layout(table->definition(), index)), Failure{};
  }
  return {Error::no_such_table, {}};
}

struct Listed {
  std::int64_t type_number;  // NDB's
  std::uint64_t id;
  std::string type, state, logging, database, name, full_name;
};

void list_object(const Listed& o) {
  const compat::Arguments& a = ndb_arguments();
  if (const std::int64_t type = a.number("type", 0); type != 0 && type != o.type_number) return;
  const std::string& name = a.flag("fully-qualified") ? o.full_name : o.name;
  const bool temp = a.flag("show-temp-status");
  if (a.flag("parsable")) {
    print(fmt::format("{}\t'{}'\t'{}'\t'{}'{}\t'{}'\t'def'\t'{}'\n", o.id, o.type, o.state, o.logging,
                      temp ? "\t'No'" : "", o.database, name));
  } else {
    print(fmt::format("{:<5} {:<20} {:<8} {:<7} {}{:<12} {:<8} {}\n", o.id, o.type, o.state, o.logging,
                      temp ? "No   " : "", o.database, "def", name));
  }
}

void list_table(const meta::Table& t, bool only_indexes) {
  const std::string name(meta::own_name(t));
  if (!only_indexes)
    list_object({2, t.id, "UserTable", "Online", "Yes", database_of(t), name, database_of(t) + "/def/" + name});
  for (const compat::IndexListing& i : compat::indexes_of(t)) {
    list_object({i.unique ? 3 : 6, i.id, i.type(), i.ready ? "Online" : "Building", i.unique ? "Yes" : "No", "sys",
                 i.name, fmt::format("sys/def/{}/{}", t.id, i.name)});
  }
}

}  // namespace

int run_desc(Tool& tool, client::Cluster& cluster) {
  for (const std::string& name : ndb_arguments().operands()) {
    Failure f = describe_object(tool, cluster, name);
    const os::Waiting waiting("for '" + name + "' to exist");
    for (std::int64_t i = 0; f.error == Error::no_such_table && i < ndb_arguments().number("retries", 0); i++) {
      os::Waiting::sleep(kSecond);
      f = describe_object(tool, cluster, name);
    }
    if (f && f.error != Error::no_such_table) return tool.fail(f);
    if (f) print_line("No such object: " + name + "\n");
  }
  return kExitDone;
}

int run_show_tables(Tool& tool, client::Cluster& cluster) {
  const compat::Arguments& a = ndb_arguments();
  const std::vector<std::string> names = a.operands();
  const std::int64_t loops = a.number("loops", 1);
  for (std::int64_t i = 0; (loops == 0 || i < loops) && !output_failed(); i++) {
    const auto one = names.empty() ? client::Table() : named_table(cluster, names[0]);
    if (!one) return tool.fail(one.failure());
    if (!a.flag("parsable")) {
      print(fmt::format("id    type                 state    logging {}database     schema   name\n",
                        a.flag("show-temp-status") ? "temp " : ""));
    }
    if (*one) {
      list_table(one->definition(), true);
      continue;
    }
    cluster.refresh();
    const auto catalog = cluster.catalog();
    for (const auto& [id, table] : catalog->tables) {
      if (table->purpose == meta::Purpose::user && table->owner == 0) list_table(*table, false);
    }
  }
  return kExitDone;
}

}  // namespace ndb::cli
