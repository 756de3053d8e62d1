#include "channel.h"

namespace ndb::compare {

LogPosition LogPosition::in(const std::string& file, const std::string& offset) {
  LogPosition position{0, std::stoll(offset), file};
  // A replica that has applied nothing yet names no file.
  if (!parse_number(file.substr(file.rfind('.') + 1), &position.file_number)) position.file_number = 0;
  return position;
}

std::optional<Channel> find_channel(const Rows& channels, const std::string& primary_id) {
  for (const Row& row : channels) {
    if (row.named("Master_Server_Id") != primary_id) continue;
    const bool is_receiving = row.named("Slave_IO_Running") != "No";
    const bool is_applying = row.named("Slave_SQL_Running") == "Yes";
    std::string error;
    if (!is_applying) error = row.named("Last_SQL_Error");
    if (!is_receiving && error.empty()) error = row.named("Last_IO_Error");
    return Channel{.name = row.named("Connection_name"),
                   .is_running = is_receiving && is_applying,
                   .has_until_condition = row.named("Until_Condition") != "None",
                   .uses_gtids = row.named("Using_Gtid") != "No",
                   .applied = LogPosition::in(row.named("Relay_Master_Log_File"), row.named("Exec_Master_Log_Pos")),
                   .error = std::move(error)};
  }
  return std::nullopt;
}

}  // namespace ndb::compare
