// Without a subcommand: the query of NDB's ndb_config, and --print-config-ini.
#include "base/text.h"
#include "changes.h"
#include "admin/roles.h"
#include "admin/status.h"
#include "cli/ndb_names.h"
#include "commands.h"
#include "config/query.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

struct QueryCommand final : Command {
  bool ini = false, toml = false, all = false, nodes = false, connections = false, system = false;
  bool configinfo = false, diff_default = false;
  std::string fields, type, host, field_separator = ",", row_separator = " ", file;
  std::uint64_t nodeid = 0, from_node = 0, generation = 0;

  void declare(Options& o) override {
    o.flag("--print-config-ini,--print_config_ini", &ini, "print the configuration as config.ini");
    o.flag("--print-config-toml,--print_config_toml", &toml, "print the configuration as config.toml");
    o.text("-q,--query", &fields, "print these parameters, a row for each node (also nodeid, type, host)",
           "NAME[,NAME...]");
    o.flag("-a,--query-all,--query_all", &all, "print all parameters");
    o.text("--type", &type, "only nodes of a type: ndbd, ndb_mgmd, mysqld", "TYPE");
    o.number("--nodeid", &nodeid, "only this node", "ID");
    o.text("--host", &host, "only nodes on this host", "HOST");
    o.flag("--nodes", &nodes, "one row for each node (default)");
    o.flag("--connections", &connections, "one row for each link");
    o.flag("--system", &system, "one row for the cluster");
    o.text("-f,--fields", &field_separator, "field separator (,)", "TEXT");
    o.text("-r,--rows", &row_separator, "row separator (a blank)", "TEXT");
    o.flag("--configinfo", &configinfo, "list all parameters, like 'params'");
    o.flag("--diff-default,--diff_default", &diff_default, "print non-default values, like 'show --defaults'");
    o.text("--config-file,--config_file", &file, "query this file instead of the cluster", "FILE");
    o.number("--config-from-node,--config_from_node", &from_node, "query what this data node runs with", "ID");
    o.number("--generation", &generation, "an earlier generation; 0 = the present one", "N");
  }

  int run(Tool& tool) override {
    const bool anything = ini || toml || all || configinfo || diff_default || !fields.empty();
    // Scripts call ndb_config without a query to check a file.
    if (!anything && ndb_name() == nullptr)
      return tool.usage("a subcommand or a query is required; see 'ndb-config --help'");
    if (int{nodes} + int{connections} + int{system} > 1) {
      return tool.usage("only one of --nodes, --connections and --system can be asked for");
    }
    if (configinfo) return make_params()->run(tool);
    config::Config config;
    if (int status = load(tool, &config); status != kExitDone) return status;
    if (!anything) return kExitDone;
    if (ini || toml || diff_default) {
      const std::string text = ini    ? config::print_ini(config)
                               : toml ? config::print_toml(config)
                                      : config::differences_from_defaults(config);
      if (tool.json())
        print_text_json(text);
      else
        print(text);
      return kExitDone;
    }
    return query(tool, std::move(config));
  }

 private:
  static void print_text_json(const std::string& text) {
    text::Json j;
    print_line(
        j.object().member("format_version", 1).member("changed", false).member("text", text).end_object().text());
  }

  int load(Tool& tool, config::Config* config) {
    if (int{!file.empty()} + int{from_node != 0} + int{generation != 0} > 1) {
      return tool.usage("only one of --config-file, --config-from-node and --generation can be read");
    }
    if (!file.empty()) {
      auto f = read_config_file(tool, file);
      if (!f) return tool.fail(f.failure());
      if (!f->ok) return tool.refuse("'" + f->source + "' has errors; correct it first");
      *config = f->config;
      return kExitDone;
    }
    auto stored = from_node != 0 ? of_node(tool) : read_config(tool, generation);
    if (!stored) return tool.fail(stored.failure());
    const bool prints_present = (ini || toml) && from_node == 0 && generation == 0;
    *config = prints_present ? read_real_config(tool, *stored) : stored->config;
    system_ = {{"ConfigGenerationNumber", std::to_string(stored->generation)},
               {"PrimaryMGMNode", std::to_string(stored->primary)}};
    if (!stored->name.empty()) system_["Name"] = stored->name;
    return kExitDone;
  }

  Result<StoredConfig> of_node(Tool& tool) const {
    if (from_node > UINT16_MAX) return Failure{Error::no_such_node, fmt::format("no data node {}", from_node)};
    auto status = read_status(tool);
    if (!status) return status.failure();
    return read_config_of_node(tool, *status, static_cast<NodeId>(from_node));
  }

  int query(Tool& tool, config::Config config) {
    for (const auto& [name, value] : system_) config.system[name] = value;
    config::Query q;
    q.of = connections ? config::Query::Of::connections : system ? config::Query::Of::system : config::Query::Of::nodes;
    q.all = all;
    for (std::string_view f : split_words(fields)) q.fields.emplace_back(f);
    q.host = host;
    q.field_separator = config::unescape_separator(field_separator);
    q.row_separator = config::unescape_separator(row_separator);
    if (nodeid != 0) q.nodeid = static_cast<NodeId>(nodeid);
    if (!type.empty()) {
      q.type = config::find_kind(type);
      if (!q.type || !config::is_node(*q.type))
        return tool.usage("'" + type + "' is not a node type; choose ndbd, ndb_mgmd, mysqld");
    }
    const config::QueryResult r = config::run_query(config, q);
    for (const std::string& f : r.unknown) tool.note("no parameter '" + f + "'; its field is empty");
    if (tool.json())
      print_text_json(r.text);
    else
      print(r.text);
    return kExitDone;
  }

  std::map<std::string, std::string> system_;  // of the cluster, and in no file
};

}  // namespace

std::unique_ptr<Command> make_query() { return make_command<QueryCommand>(); }
}  // namespace ndb::cli
