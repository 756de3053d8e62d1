#include "admin/backup_list.h"

#include "base/text.h"
#include "view/json_value.h"

namespace ndb::admin {

Result<std::vector<BackupRow>> read_backups(Client& tool, std::string* json, Time patience) {
  auto r = tool.ask("ndb list backups", {}, patience);
  if (!r) return Client::unknown_command(r.failure()) ? stock_failure("backup") : r.failure();
  auto v = JsonValue::parse(r->bulk);
  if (!v) return v.failure();
  if (json != nullptr) *json = r->bulk;
  std::vector<BackupRow> all;
  for (const JsonValue& b : (*v)["backups"].items) {
    BackupRow row;
    row.id = b["id"].number();
    row.state = b["state"].text;
    if (b["partial"].boolean()) row.tables.emplace();
    for (const JsonValue& t : b["tables"].items) (row.tables ? *row.tables : row.tables.emplace()).insert(t.text);
    for (const JsonValue& t : b["gone_tables"].items) row.tables->insert(fmt::format("${}", t.number()));
    row.tables_gone = !b["gone_tables"].items.empty();
    row.encrypted = b["encrypted"].boolean();
    row.epoch = b["epoch"].number();
    row.rows = b["rows"].number();
    row.bytes = b["bytes"].number();
    row.percent = b["percent"].number();
    row.error = b["error"].number();
    row.directory = b["directory"].text;
    row.detail = b["detail"].text;
    row.started_s = static_cast<std::int64_t>(b["started_s"].number());
    row.ended_s = static_cast<std::int64_t>(b["ended_s"].number());
    for (const JsonValue& n : b["nodes"].items) row.nodes.push_back(static_cast<NodeId>(n.number()));
    all.push_back(std::move(row));
  }
  return all;
}

}  // namespace ndb::admin
