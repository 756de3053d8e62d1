// The last step of a rolling upgrade: raises the cluster's feature level.
#include "commands.h"
#include "nodes.h"

namespace ndb::cli {
namespace {

struct Upgrade final : Command {
  ChangeOptions change;

  void declare(Options& o) override { change.declare(o); }

  int run(Tool& tool) override {
    auto r = tool.change("ndb upgrade", {}, change);
    if (!r && Tool::unknown_command(r.failure())) {
      return tool.fail(
          {Error::not_supported, "'upgrade' needs a management server of this product, version 0.2 or later"});
    }
    if (!r) return tool.fail(r.failure());
    const bool changed = r->value("changed") == "1";
    std::string text = "nothing to do: " + r->value("text");
    if (r->value("would_change") == "1") text = "would raise the cluster to " + r->value("text");
    if (changed)
      text = "raised the cluster to " + r->value("text") + "; servers of earlier releases can no longer join";
    print_order(tool, text, {}, changed, change.dry_run);
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_upgrade() { return make_command<Upgrade>(); }
}  // namespace ndb::cli
