// Ends a transaction, a snapshot, a table lock, or a client with all that it holds.
#include "admin/activity.h"
#include "base/text.h"
#include "cli/tool.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// " of mariadbd[412] on db1 ..", if it is listed.
std::string owner_phrase(const view::Activity& activity, view::PublicId id) {
  std::string phrase = activity.client(id) != nullptr ? ", " + activity.owner(id) : "";
  const auto search = [&](const auto& all) {
    for (const auto& open : all) {
      if (open.id == id) phrase = " of " + activity.owner(open.client, open.user);
    }
  };
  search(activity.transactions);
  search(activity.snapshots);
  search(activity.locks);
  return phrase;
}

std::string kill_sentence(const Tool::Reply& reply, const view::Activity& activity, view::PublicId id, bool dry_run) {
  std::string kind, held;
  for (const std::string noun : {"transaction", "snapshot", "lock"}) {
    const std::string count = reply.value(noun + "s");
    if (count == "0") continue;
    kind = noun;
    held += fmt::format("{} {} {}{}", held.empty() ? ", with" : " and", count, noun, count == "1" ? "" : "s");
  }
  const bool is_client = reply.value("clients") != "0";
  if (kind.empty() && !is_client) return fmt::format("nothing to do: nothing with the id {} is open", id);
  std::string text = fmt::format("{} {} {}{}{}", dry_run ? "would end" : "ended", is_client ? "client" : kind, id,
                                 owner_phrase(activity, id), is_client ? held : "");
  if (reply.value("committing") != "0") text += "; the commits that are under way will complete";
  return text;
}

struct KillCommand final : Command {
  std::string word;
  admin::ChangeOptions change;

  void declare(Options& o) override {
    o.text("id", &word, "of a transaction, snapshot, lock or client, as 'ndb-mgm transactions' lists it", "ID", true);
    o.flag("--dry-run", &change.dry_run, "say what would end, and end nothing");
  }

  int run(Tool& tool) override {
    std::int64_t number = 0;
    const auto id = static_cast<view::PublicId>(parse_number(word, &number) ? number : 0);
    if (id < wire::kPublicIdMin || id >= wire::kPublicIdEnd)
      return tool.usage("'" + word + "' is not an id of twelve digits; 'ndb-mgm transactions' lists them");
    const auto activity = read_activity(tool);
    if (!activity) return tool.fail(activity.failure());
    const auto reply = tool.change("ndb kill", {{"id", word}}, change);
    if (!reply) return tool.fail(reply.failure());
    const std::string text = kill_sentence(*reply, *activity, id, change.dry_run);
    text::Json j;
    j.object().member("format_version", 1).member("changed", reply->value("changed") == "1").member("text", text);
    if (change.dry_run) j.member("would_change", reply->value("would_change") == "1");
    print_line(tool.json() ? j.end_object().text() : text);
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_kill() { return make_command<KillCommand>(); }
}  // namespace ndb::cli
