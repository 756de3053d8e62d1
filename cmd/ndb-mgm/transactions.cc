// What clients have open, who waits for whom, and the last deadlocks.
#include "admin/activity.h"
#include "base/text.h"
#include "cli/tool.h"
#include "commands.h"
#include "view/activity_tables.h"

namespace ndb::cli {
namespace {

void print_clients(const Tool& tool, const view::Activity& activity) {
  Table table({"id", "program", "host", "address", "node", "certificate", "transactions", "snapshots"});
  for (const wire::ClientInfo& c : activity.clients) {
    if (!c.connected) continue;
    const auto owned = [&](const auto& all) {
      return std::to_string(std::ranges::count_if(all, [&](const auto& open) { return open.client == c.id; }));
    };
    table.row({std::to_string(c.id), view::program_of(c.name), c.name.host, view::host_of_address(c.address),
               c.node == 0 ? "" : std::to_string(c.node), c.certificate, owned(activity.transactions),
               owned(activity.snapshots)});
  }
  table.print(tool.format());
  if (activity.clients_left_out != 0)
    tool.note(fmt::format("up to {} clients are left out", activity.clients_left_out));
}

void print_open(const Tool& tool, const view::Activity& activity) {
  const bool exact = tool.format() == Format::tsv;
  Table table({"id", "kind", "state", exact ? "age_ms" : "age", "locks", exact ? "bytes" : "memory", "waits_for", "on",
               "client"});
  for (std::vector<std::string>& row : view::open_rows(activity, exact)) table.row(std::move(row));
  table.empty() && !exact ? print_line("no transaction, snapshot or lock is open") : table.print(tool.format());
  if (activity.left_out != 0) tool.note(fmt::format("the youngest {} are left out", activity.left_out));
  if (exact) return;
  const auto chains = view::chain_lines(activity);
  if (!chains.empty()) print_line("\nwho waits for whom:");
  for (const auto& [depth, line] : chains) print_line(std::string(2 * depth + 2, ' ') + line);
  if (!activity.deadlocks.empty()) print_line("\nthe last deadlocks:");
  for (const view::Activity::Deadlock& d : activity.deadlocks)
    print_line("  " + show_when(static_cast<std::int64_t>(d.when_s)) + "  " + view::deadlock_sentence(activity, d));
}

struct ListTransactions final : Command {
  bool clients = false;

  void declare(Options& o) override { o.flag("--clients", &clients, "list the connected clients instead"); }

  int run(Tool& tool) override {
    const auto json = read_activity_json(tool);
    const auto activity = json ? view::parse_activity(*json) : json.failure();
    if (!activity) return tool.fail(activity.failure());
    if (tool.json()) {
      print_line(with_changed(*json, false));
    } else {
      clients ? print_clients(tool, *activity) : print_open(tool, *activity);
    }
    if (!activity->silent.empty()) tool.note("the list is incomplete: no answer from " + node_list(activity->silent));
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_transactions() { return make_command<ListTransactions>(); }
}  // namespace ndb::cli
