#include <algorithm>

#include "admin/activity.h"
#include "base/text.h"
#include "view/html.h"
#include "view/json_records.h"
#include "commands.h"
#include "text/json.h"
#include "stock.h"

namespace ndb::cli {

void TableOptions::declare(Options& o) {
  o.list("--table", &names, "a table, with its unique indexes; may be repeated", "NAME");
  o.flag("--all", &all, "all tables");
}

Failure TableOptions::check() const {
  if (all == names.empty()) return {};
  return {Error::no_such_table, all ? "both --all and --table are given; one of them is enough"
                                    : "no table is named; give --table NAME or --all"};
}

Result<std::vector<std::string>> TableOptions::tables(Tool& tool) const {
  if (Failure f = check()) return f;
  auto known = read_tables(tool);
  if (!known) return known.failure();
  std::vector<std::string> out;
  for (const TableName& t : *known) {
    if (all) out.push_back(t.name);
  }
  for (std::string name : names) {  // a table takes its unique indexes along
    for (const TableName& t : *known) {
      if (!t.full_name.empty() && same_name(t.full_name, name)) name = t.name;
    }
    out.push_back(name);
    for (const TableName& t : *known) {
      if (same_name(t.index_of, name)) out.push_back(t.name);
    }
  }
  return out;
}

int TableOptions::refuse(Tool& tool, const Failure& f) {
  if (f.error == Error::no_such_table) return tool.usage(f.text);  // tables() says it of the options alone
  return refused(tool, f);
}

int refused(Tool& tool, const Failure& f) {
  return Tool::unknown_command(f) ? tool.refuse_stock("ndb-reorg") : tool.fail(f);
}

Result<std::string> drain_words(const std::string& option) {
  std::string out;
  for (std::string_view word : split_words(option)) {
    std::int64_t group = 0;
    if (!parse_number(word, &group) || group < 0) {
      return Failure{Error::bad_group_id, "'" + std::string(word) + "' is not a node group"};
    }
    out += (out.empty() ? "" : " ") + std::string(word);
  }
  return out;
}

namespace {

std::string list_of(const JsonValue& v) {
  std::string out;
  for (const JsonValue& i : v.items) out += (out.empty() ? "" : ",") + i.text;
  return out;
}
std::string known(const JsonValue& v) { return v.is_null() ? "?" : show_count(v.number()); }

using Broadcasts = std::vector<view::Activity::Broadcast>;

struct Plans {
  std::vector<JsonValue> tables;
  view::Forecast forecast;
  bool would_change = false;
};

// All in one request, because they have to fit together.
Result<Plans> read_plans(Tool& tool, bool all, const std::vector<std::string>& tables, const std::string& drain,
                         std::uint64_t if_version) {
  const bool takes_all = all || tables.empty();
  const auto r = tool.change("ndb start reorg", {{"drain", drain}, {"all", takes_all ? "1" : "0"}},
                             admin::ChangeOptions{.dry_run = true, .if_version = if_version},
                             takes_all ? "" : names_as_bulk(tables));
  auto v = r ? JsonValue::parse(r->bulk) : r.failure();
  if (!v) return v.failure();
  Plans plans;
  view::read_json(*v, plans.forecast);
  view::each_field(plans.forecast, [&](std::string_view name, const auto&) {
    std::erase_if(v->members, [&](const JsonValue::Member& m) { return m.first == name; });
  });
  const auto several = std::ranges::find(v->members, "plans", &JsonValue::Member::first);
  if (several == v->members.end()) {
    plans.tables.push_back(std::move(*v));
  } else {
    plans.tables = std::move(several->second.items);
  }
  plans.would_change =
      std::ranges::any_of(plans.tables, [](const JsonValue& t) { return t["would_change"].boolean(); });
  return plans;
}

void write_value(text::Json& j, const JsonValue& v) {
  switch (v.kind) {
    case JsonValue::Kind::null:
      j.null();
      break;
    case JsonValue::Kind::boolean:
    case JsonValue::Kind::number:
      j.raw(v.text);
      break;
    case JsonValue::Kind::text:
      j.value(v.text);
      break;
    case JsonValue::Kind::list:
      j.array();
      for (const JsonValue& item : v.items) write_value(j, item);
      j.end_array();
      break;
    case JsonValue::Kind::object:
      j.object();
      for (const auto& [name, member] : v.members) write_value(j.name(name), member);
      j.end_object();
      break;
  }
}

std::string plans_json(const Plans& plans, const Broadcasts& broadcasts) {
  text::Json j;
  const auto begin_table = [&](const JsonValue& table) {
    j.object();
    for (const auto& [name, member] : table.members) write_value(j.name(name), member);
    Broadcasts own = broadcasts;
    std::erase_if(own, [&](const auto& b) { return !same_name(b.table, table["table"].text); });
    if (!own.empty()) view::write_json(j.name("broadcasts"), own);
  };
  if (plans.tables.size() == 1) {
    begin_table(plans.tables.front());
  } else {
    j.object().member("format_version", 1).member("changed", false).member("would_change", plans.would_change);
    j.name("plans").array();
    for (const JsonValue& table : plans.tables) {
      begin_table(table);
      j.end_object();
    }
    j.end_array();
  }
  view::each_field(plans.forecast,
                   [&](std::string_view name, const auto& member) { view::write_json(j.name(name), member); });
  return j.end_object().take();
}

std::string known_bytes(const JsonValue& v) { return v.is_null() ? "?" : show_bytes(v.number()); }

std::string bytes_to_move(const JsonValue& t) {
  const std::uint64_t disk = t["disk_bytes_moved"].number();
  return known_bytes(t["bytes_moved"]) + (disk == 0 ? "" : " + " + show_bytes(disk) + " on disk");
}

std::string plans_page(const Plans& plans) {
  view::Html page("Plan of a reorganisation", false);
  for (const std::string& warning : plans.forecast.warnings) page.add("p", warning, "warning");
  for (const view::LargeKey& key : plans.forecast.large_keys)
    page.add("p", key.sentence() + "; " + key.advice(), "warning");
  if (!plans.forecast.nodes.empty()) page.add("h2", "DataMemory").picture(view::forecast_svg(plans.forecast.nodes));
  std::vector<view::Html::Row> directories;
  for (const view::DirectoryForecast& d : plans.forecast.directories)
    directories.push_back(
        {{d.table, d.index, d.change, show_count(d.lookups), show_count(d.writes), show_bytes(d.bytes)}});
  if (!directories.empty())
    page.add("h2", "Directories").table({"Table", "Index", "Change", "#Look-ups", "#Writes", "#Memory"}, directories);
  std::vector<view::Html::Row> rows;
  rows.reserve(plans.tables.size());
  for (const JsonValue& t : plans.tables) {
    rows.push_back({{t["table"].text, list_of(t["groups_before"]), list_of(t["groups_after"]), known(t["rows"]),
                     known(t["rows_moved"]), bytes_to_move(t)}});
  }
  return page.add("h2", "Tables")
      .table({"Table", "Groups", "Afterwards", "#Rows", "#Rows to move", "#Bytes to move"}, rows)
      .take();
}

void print_directories(const Tool& tool, const view::Forecast& forecast) {
  if (tool.format() != Format::table) return;
  if (forecast.lacks_lookups)
    tool.note(
        "no index gets a directory: the nodes have counted no look-ups since their start or the tables' last move");
  if (forecast.directories.empty()) return;
  Table table({"table", "index", "directory", "lookups", "writes", "memory"});
  for (const view::DirectoryForecast& d : forecast.directories)
    table.row({d.table, d.index, d.change, show_count(d.lookups), show_count(d.writes), show_bytes(d.bytes)});
  print_line("");
  table.print(Format::table);
}

void print_plans(const Tool& tool, const Plans& plans) {
  Table table({"table", "groups", "groups_after", "fragments", "fragments_after", "rows", "rows_to_move",
               "bytes_to_move", "buckets_to_move", "memory_needed"});
  for (const JsonValue& t : plans.tables) {
    table.row({t["table"].text, list_of(t["groups_before"]), list_of(t["groups_after"]), t["fragments_before"].text,
               t["fragments_after"].text, known(t["rows"]), known(t["rows_moved"]), bytes_to_move(t),
               t["buckets_moved"].text + "/" + t["buckets"].text, known_bytes(t["memory_needed"])});
  }
  table.print(tool.format());
  if (plans.would_change) print_directories(tool, plans.forecast);
  if (!plans.would_change) return tool.note("nothing to do: the rows are where they should be");
  if (tool.format() != Format::table || plans.forecast.nodes.empty()) return;
  Table nodes({"node", "group", "data_memory", "before", "peak", "after"});
  for (const view::NodeForecast& n : plans.forecast.nodes) {
    const auto cell = [&](std::uint64_t bytes) {
      return fmt::format("{} ({} %)", show_bytes(bytes), n.percent(bytes));
    };
    nodes.row({std::to_string(n.node), std::to_string(n.group), show_bytes(n.memory_total), cell(n.memory_before),
               cell(n.memory_peak), cell(n.memory_after)});
  }
  print_line("");
  nodes.print(Format::table);
}

void print_broadcasts(const Tool& tool, const Broadcasts& all, const std::vector<std::string>& tables) {
  constexpr std::size_t kNamed = 5;
  std::size_t named = 0;
  for (const view::Activity::Broadcast& b : all) {
    if (std::ranges::none_of(tables, [&](const std::string& t) { return same_name(t, b.table); })) continue;
    if (named++ == kNamed) return;
    tool.note(fmt::format("{} look-ups in index '{}' of table '{}' have asked all {} fragments; to ask one: {}",
                          show_count(b.lookups), b.index, b.table, b.fragments, b.cure));
  }
}

struct PlanCommand final : Command {
  TableOptions which;
  StockReorg stock;
  std::string drain;
  std::uint64_t if_version = 0;

  std::vector<std::string> formats() const override { return {"table", "json", "tsv", "html"}; }

  void declare(Options& o) override {
    which.declare(o);
    stock.declare(o);
    o.text("--drain", &drain, "node groups that will hold no rows of the table afterwards", "GROUP[,GROUP...]");
    o.number("--if-version", &if_version, "refuse (exit 6) when the cluster has changed since this version", "VERSION");
  }

  int run(Tool& tool) override {
    auto groups = drain_words(drain);
    if (!groups) return tool.fail(groups.failure());
    auto tables = which.tables(tool);
    if (Tool::unknown_command(tables.failure())) {
      const Failure f = stock.prepare(tool, which, !drain.empty() || if_version != 0);
      return f ? tool.fail(f) : stock.print_plan(tool);
    }
    if (!tables) return TableOptions::refuse(tool, tables.failure());
    return show_plan(tool, which, *tables, *groups, if_version);
  }
};

}  // namespace

std::string names_as_bulk(const std::vector<std::string>& tables) {
  text::Json j;
  view::write_json(j.object().name("tables"), tables);
  return j.end_object().take();
}

void print_warnings(const Tool& tool, const view::Forecast& forecast) {
  for (const std::string& warning : forecast.warnings) tool.note("warning: " + warning);
  for (const view::LargeKey& key : forecast.large_keys) tool.note("warning: " + key.sentence() + "; " + key.advice());
}

int show_plan(Tool& tool, const TableOptions& which, const std::vector<std::string>& tables, const std::string& drain,
              std::uint64_t if_version) {
  const auto plans = read_plans(tool, which.all, tables, drain, if_version);
  if (!plans) return refused(tool, plans.failure());
  const auto activity = read_activity(tool, true);
  Broadcasts broadcasts = activity ? activity->broadcasts : Broadcasts();
  std::erase_if(broadcasts, [&](const view::Activity::Broadcast& b) {
    if (b.cure.contains("PARTITION BY KEY")) return false;  // that is better than a directory
    const auto is_planned = [&](const auto& d) { return d.table == b.table && d.index == b.index; };
    return std::ranges::any_of(plans->forecast.directories, is_planned);
  });
  if (tool.json()) {
    print_line(plans_json(*plans, broadcasts));
  } else if (tool.format_word == "html") {
    print(plans_page(*plans));
  } else {
    print_plans(tool, *plans);
    print_warnings(tool, plans->forecast);
    if (tool.format() == Format::table) print_broadcasts(tool, broadcasts, tables);
  }
  return kExitDone;
}

std::unique_ptr<Command> make_plan() { return make_command<PlanCommand>(); }
}  // namespace ndb::cli
