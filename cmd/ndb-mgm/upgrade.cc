// The last step of a rolling upgrade: raises the cluster's feature level.
#include "admin/connect.h"
#include "cli/tool.h"
#include "commands.h"
#include "convert_indexes.h"
#include "meta/catalog.h"
#include "objects/table_triggers.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// Servers of earlier releases name their level only in a sentence.
unsigned long level_in(const std::string& sentence) {
  return std::strtoul(sentence.c_str() + std::min(sentence.find_first_of("0123456789"), sentence.size()), nullptr, 10);
}

// The catalog of an earlier level does not know them. Each SQL server notes them, too.
Failure note_triggers(const Tool& tool) {
  const auto cluster = admin::connect_cluster(tool.connectstring);
  if (!cluster) return cluster.failure();
  if ((*cluster)->catalog()->table("mysql.ndb_objects") == nullptr) return {};
  (*cluster)->wait_for_nodes();
  return objects::note_stored_triggers(**cluster);
}

struct Upgrade final : Command {
  ChangeOptions change;

  void declare(Options& o) override { change.declare(o); }

  int run(Tool& tool) override {
    auto r = tool.change("ndb upgrade", {}, change);
    if (!r && Tool::unknown_command(r.failure())) {
      return tool.fail({Error::not_supported, "this management server is NDB's own"});
    }
    if (!r) return tool.fail(r.failure());
    const bool changed = r->value("changed") == "1";
    if (!changed && r->value("would_change") != "1" && level_in(r->value("text")) < meta::kNewestLevel)
      return tool.fail({Error::bad_node_state, "restart the management servers with the new program first"});
    std::string text = "nothing to do: " + r->value("text");
    if (r->value("would_change") == "1") text = "would raise the cluster to " + r->value("text");
    if (changed)
      text = "raised the cluster to " + r->value("text") + "; servers of earlier releases can no longer join";
    if (changed && note_triggers(tool)) text += "; triggers bind all programs as soon as an SQL server runs";
    if (const auto tables = unconverted_tables(tool); tables && !tables->empty())
      text += "; run 'ndb-mgm convert-indexes', too";
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).member("text", text);
    if (change.dry_run) j.member("would_change", r->value("would_change") == "1");
    print_line(tool.json() ? j.end_object().text() : text);
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_upgrade() { return make_command<Upgrade>(); }
}  // namespace ndb::cli
