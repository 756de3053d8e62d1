// Makes the indexes of earlier releases end with the primary key. A table has two trees for each index meanwhile, so
// the tables take turns.
#include "convert_indexes.h"

#include "base/text.h"
#include "commands.h"
#include "os/waiting.h"
#include "schema/requests.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

Result<JsonValue> ask_about_tables(Tool& tool, const std::string& command, const Tool::Keys& keys, Time patience) {
  const auto reply = tool.ask(command, keys, patience);
  if (!reply) return reply.failure();
  return JsonValue::parse(reply->bulk);
}

Failure convert_table(Tool& tool, const std::string& name, const ChangeOptions& options) {
  meta::Table table;
  table.name = name;
  meta::AlterTable conversion;
  conversion.change = meta::AlterTable::Change::convert;
  const auto [command, keys, bulk] = schema::alter_request(conversion, table);
  if (Failure failure = tool.change(command, keys, options, bulk).failure()) return failure;
  if (options.dry_run) return {};
  const os::Waiting waiting(fmt::format("for the data nodes to convert the indexes of table '{}'", name));
  while (true) {
    const auto now = ask_about_tables(tool, "ndb describe table", {{"name", name}}, kChangePatience);
    if (!now || !(*now)["unconverted"].boolean()) return now.failure();
    tool.wait_for_change((*now)["version"].number(), kSecond);
  }
}

struct ConvertIndexes final : Command {
  ChangeOptions change;

  void declare(Options& o) override { change.declare(o); }

  int run(Tool& tool) override {
    tool.on_interrupt("the data nodes finish the present table; run the command again for the others");
    std::size_t tables = 0;
    for (bool again = true; std::exchange(again, false);) {
      const auto names = unconverted_tables(tool);
      if (!names && Tool::unknown_command(names.failure())) return tool.refuse_stock("convert-indexes");
      if (!names) return tool.fail(names.failure());
      for (const std::string& name : *names) {
        const Failure failure = convert_table(tool, name, change);
        change.if_version = 0;
        if (!failure) {
          tables++;
        } else if (failure.error == Error::no_such_table) {
          again = !change.dry_run;  // it may have another name now
        } else {
          return tool.fail(failure);
        }
      }
    }
    print(tool, tables);
    return kExitDone;
  }

  void print(const Tool& tool, std::size_t tables) const {
    std::string text = fmt::format("{} the indexes of {} {}", change.dry_run ? "would convert" : "converted", tables,
                                   tables == 1 ? "table" : "tables");
    if (tables == 0) text = "nothing to do: all indexes end with the primary key";
    text::Json j;
    j.object().member("format_version", 1).member("changed", tables != 0 && !change.dry_run);
    j.member("tables", tables).member("text", text);
    if (change.dry_run) j.member("would_change", tables != 0);
    print_line(tool.json() ? j.end_object().text() : text);
  }
};

}  // namespace

Result<std::vector<std::string>> unconverted_tables(Tool& tool) {
  const auto list = ask_about_tables(tool, "ndb list tables", {}, 0);
  if (!list) return list.failure();
  std::vector<std::string> names;
  for (const JsonValue& table : (*list)["tables"].items) {
    if (table["unconverted"].boolean()) names.push_back(table["name"].text);
  }
  return names;
}

std::unique_ptr<Command> make_convert_indexes() { return make_command<ConvertIndexes>(); }

}  // namespace ndb::cli
