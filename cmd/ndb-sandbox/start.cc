// start and add: both start servers, and say what to try next.
#include "base/shell_word.h"
#include "base/text.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

std::string json_of(const sandbox::Sandbox& box, const std::string& address, const sandbox::Sandbox::Started& started) {
  text::Json j;
  j.object().member("format_version", 1).member("changed", started.changed);
  j.member("directory", box.directory().path()).member("connectstring", address).member("replicas", started.replicas);
  j.member("page", started.page).name("nodes").array();
  for (const NodeId id : started.data_nodes) j.value(id);
  return j.end_array().end_object().text();
}

struct Start final : SandboxCommand {
  sandbox::Shape shape;
  std::uint64_t sql_servers = 0;

  void declare(Options& o) override {
    declare_directory(o);
    declare_shape(o, &shape, &sql_servers);
    declare_password(o);
  }

  int act(Tool& tool, sandbox::Sandbox& box) override {
    const bool is_new = !box.directory().holds_sandbox();
    const auto started = box.start(shape, sql_servers);
    if (!started) return fail(tool, started.failure());
    const auto address = box.connectstring();
    if (!address) return fail(tool, address.failure());
    if (tool.json()) {
      print_line(json_of(box, *address, *started));
      return kExitDone;
    }
    const std::size_t nodes = started->data_nodes.size();
    print_line(fmt::format("{}a cluster of {} data node{} serves on {}; its files are in {}",
                           started->changed ? "" : "nothing to do: ", nodes, nodes == 1 ? "" : "s", *address,
                           box.directory().path()));
    if (!started->page.empty()) print_line("its status page is " + started->page);
    if (!is_new) return kExitDone;
    print(fmt::format(R"text(try next:
  eval "$(ndb-sandbox env --dir={})"
  ndb-mgm show
  {} -e 'CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(50))'
  ndb-sandbox add
  ndb-sandbox stop
)text",
                      shell_word(box.directory().path()), box.sql_servers().count() == 0 ? "ndb-sql" : "mariadb main"));
    return kExitDone;
  }
};

struct Add final : SandboxCommand {
  std::uint64_t nodes = sandbox::Shape::kNotGiven, sql_servers = 0;

  void declare(Options& o) override {
    declare_directory(o);
    o.number("--nodes", &nodes, "new data nodes (as many as a node group has)");
    o.number("--sql-servers", &sql_servers, "new MariaDB servers; then no data node is added unasked");
    declare_password(o);
  }

  int act(Tool& tool, sandbox::Sandbox& box) override {
    const auto added = box.add(nodes, sql_servers);
    if (!added) return fail(tool, added.failure());
    const auto address = box.connectstring();
    if (!address) return fail(tool, address.failure());
    if (tool.json()) {
      print_line(json_of(box, *address, *added));
      return kExitDone;
    }
    const std::vector<NodeId>& ids = added->data_nodes;
    if (sql_servers != 0)
      print_line(fmt::format("{} SQL servers run; 'ndb-sandbox env' names them", box.sql_servers().count()));
    if (ids.empty()) return kExitDone;
    print_line(fmt::format("started {}, in no node group yet", node_list(ids)));
    std::string groups;
    for (std::size_t i = 0; i < ids.size() - ids.size() % added->replicas; i++)
      groups += (i % added->replicas == 0 ? " --nodes=" : ",") + std::to_string(ids[i]);
    if (!groups.empty()) print_line("try next:\n  ndb-nodegroup create" + groups + "\n  ndb-reorg start --all --wait");
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_start() { return make_command<Start>(); }
std::unique_ptr<Command> make_add() { return make_command<Add>(); }

}  // namespace ndb::cli
