#include <algorithm>

#include "admin/activity.h"
#include "base/text.h"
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

void add_broadcasts(Broadcasts all, Plan* plan) {
  std::erase_if(all, [&](const auto& b) { return !same_name(b.table, plan->table); });
  if (!all.empty()) plan->json.insert(plan->json.rfind('}'), ",\"broadcasts\":" + view::json_of_record(all));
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
    std::vector<Plan> plans;
    for (const std::string& t : *tables) {
      auto plan = make_plan_of(tool, t, *groups, if_version);
      if (!plan) return refused(tool, plan.failure());
      plans.push_back(std::move(*plan));
    }
    const auto activity = read_activity(tool, true);  // an earlier release counts no look-ups
    for (Plan& plan : plans) add_broadcasts(activity->broadcasts, &plan);
    print_plans(tool, plans);
    if (tool.format() == Format::table) print_broadcasts(tool, activity->broadcasts, *tables);
    return kExitDone;
  }
};

}  // namespace

Result<Plan> make_plan_of(Tool& tool, const std::string& table, const std::string& drain, std::uint64_t if_version) {
  Tool::Keys keys{{"table", table}, {"drain", drain}};
  auto r = tool.change("ndb start reorg", keys, admin::ChangeOptions{.dry_run = true, .if_version = if_version});
  if (!r) return r.failure();
  auto v = JsonValue::parse(r->bulk);
  if (!v) return v.failure();
  const JsonValue& o = *v;
  Plan p;
  p.table = table;
  p.json = r->bulk;
  p.changed = o["would_change"].boolean();
  p.groups_before = list_of(o["groups_before"]);
  p.groups_after = list_of(o["groups_after"]);
  p.fragments_before = o["fragments_before"].number();
  p.fragments_after = o["fragments_after"].number();
  p.buckets = o["buckets"].number();
  p.buckets_moved = o["buckets_moved"].number();
  p.rows = known(o["rows"]);
  p.rows_moved = known(o["rows_moved"]);
  p.bytes_moved = o["bytes_moved"].is_null() ? "?" : show_bytes(o["bytes_moved"].number());
  p.memory_needed = o["memory_needed"].is_null() ? "?" : show_bytes(o["memory_needed"].number());
  if (const std::uint64_t disk = o["disk_bytes_moved"].number(); disk != 0)
    p.bytes_moved += " + " + show_bytes(disk) + " on disk";
  return p;
}

void print_plans(const Tool& tool, const std::vector<Plan>& plans) {
  const bool any = std::any_of(plans.begin(), plans.end(), [](const Plan& p) { return p.changed; });
  if (tool.json()) {
    if (plans.size() == 1) {
      print_line(plans[0].json);
      return;
    }
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).member("would_change", any).name("plans").array();
    for (const Plan& p : plans) j.raw(p.json);
    print_line(j.end_array().end_object().text());
    return;
  }
  Table table({"table", "groups", "groups_after", "fragments", "fragments_after", "rows", "rows_to_move",
               "bytes_to_move", "buckets_to_move", "memory_needed"});
  for (const Plan& p : plans) {
    table.row({p.table, p.groups_before, p.groups_after, std::to_string(p.fragments_before),
               std::to_string(p.fragments_after), p.rows, p.rows_moved, p.bytes_moved,
               fmt::format("{}/{}", p.buckets_moved, p.buckets), p.memory_needed});
  }
  table.print(tool.format());
  if (!any) tool.note("nothing to do: the rows are where they should be");
}

std::unique_ptr<Command> make_plan() { return make_command<PlanCommand>(); }
}  // namespace ndb::cli
