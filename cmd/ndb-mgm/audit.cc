// Each management server records the changes that it was asked for; this merges their records.
#include "base/text.h"
#include "view/json_value.h"
#include "cli/tool.h"
#include "commands.h"
#include "text/json.h"
#include "view/letters.h"

namespace ndb::cli {
namespace {

using view::printable;

struct Audit final : Command {
  void declare(Options&) override {}

  int run(Tool& tool) override {
    const auto servers = find_connectstring(tool.connectstring);
    if (!servers) return tool.fail(servers.failure());
    std::multimap<std::uint64_t, std::string> lines;
    std::vector<Failure> failures;
    for (const client::Endpoint& server : servers->servers) {
      const auto reply =
          Management({{server}, {}, 0, fmt::format("{}:{}", server.host, server.port), servers->bind_addresses})
              .ask("ndb audit");
      if (!reply) {
        failures.push_back(reply.failure());
        continue;
      }
      for (const std::string_view line : split_words(reply->bulk, "\n")) {
        if (const auto record = JsonValue::parse(line)) lines.emplace((*record)["when_s"].number(), line);
      }
    }
    if (failures.size() == servers->servers.size())
      return Tool::unknown_command(failures[0]) ? tool.refuse_stock("audit") : tool.fail(failures[0]);
    for (const Failure& f : failures) tool.note("warning: the list is incomplete: " + f.sentence());
    Table table({"when", "who", "address", "what", "result"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("changes").array();
    for (const auto& [when, line] : lines) {
      const JsonValue record = JsonValue::parse(line).value_or();
      table.row({show_when(static_cast<std::int64_t>(when)), record["who"].text, record["address"].text,
                 printable(record["what"].text), printable(record["result"].text)});
      j.raw(line);
    }
    tool.json() ? print_line(j.end_array().end_object().text()) : table.print(tool.format());
    return failures.empty() ? kExitDone : kExitDegraded;
  }
};

}  // namespace

std::unique_ptr<Command> make_audit() { return make_command<Audit>(); }
}  // namespace ndb::cli
