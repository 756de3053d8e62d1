// ndb-compat: the program behind ndb_waiter, ndb_import and NDB's tools for tables. Its name says which one it is.
#include "base/text.h"
#include "admin/status.h"
#include "cli/version.h"
#include "meta/names.h"
#include "programs.h"

namespace ndb::cli {

std::string table_in(const std::string& database, const std::string& table) {
  return meta::full_name(same_name(database, meta::kDefaultDatabase) ? "" : database, table);
}

Result<client::Table> named_table(client::Cluster& cluster, const std::string& name) {
  return cluster.table(table_in(ndb_arguments().text("database"), name));
}

std::string database_of(const meta::Table& table) {
  return table.database.empty() ? std::string(meta::kDefaultDatabase) : table.database;
}

namespace {

int run_under_own_name(const Tool& tool, const std::vector<std::string>& words) {
  const std::string word = words.size() == 1 ? words[0] : "";
  if (word == "--version") return print_line("ndb-compat " + std::string(kToolVersion)), kExitDone;
  if (word == "--options") return print(compat::options_as_tsv()), kExitDone;
  if (word != "--help" && word != "-h") return tool.usage("give --options, --version or --help; see ndb-compat(1)");
  print(
      "the program names of MySQL NDB Cluster\nUsage: ndb-compat OPTION\n\nOptions:\n"
      "  -h,--help    print this help and exit\n"
      "  --options    list what becomes of each option of each program\n"
      "  --version    print the version and exit\n\n"
      "Example:\n  $ ndb-compat --options | grep ndb_restore\n\nSee ndb-compat(1).\n");
  return kExitDone;
}

int run_under_ndb_name(Tool& tool, compat::Program program) {
  tool.connectstring = ndb_arguments().text("connectstring");
  tool.on_interrupt(program == compat::kImport ? "the rows that were imported stay" : "nothing was changed");
  if (program == compat::kWaiter) return run_waiter(tool);
  if (program == compat::kImport) return ndb_status(run_import(tool));
  if (program != compat::kShowTables && ndb_arguments().operands().empty())
    return tool.usage("name a table; see '" + tool.name() + " --help'");
  const auto cluster = connect_cluster(tool.connectstring);
  if (!cluster) return ndb_status(tool.fail(explained(tool, cluster.failure())));
  const auto run = program == compat::kDesc         ? run_desc
                   : program == compat::kShowTables ? run_show_tables
                   : program == compat::kSelectAll  ? run_select_all
                                                    : run_select_count;
  return ndb_status(run(tool, **cluster));
}

}  // namespace
}  // namespace ndb::cli

int main(int argc, char** argv) {
  using namespace ndb::cli;
  begin_output(argc, argv);
  const ndb::compat::ProgramName* name = ndb::compat::find_program(argv[0]);
  Tool tool(name != nullptr ? std::string(name->name) : "ndb-compat");
  if (name == nullptr || name->program < ndb::compat::kImport)
    return end_output(tool.name(), run_under_own_name(tool, {argv + 1, argv + argc}));
  const auto status = translate_arguments({tool.name()}, &argc, &argv);
  return end_output(tool.name(), status ? *status : run_under_ndb_name(tool, name->program));
}
