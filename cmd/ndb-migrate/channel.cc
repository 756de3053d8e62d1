#include "channel.h"

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::migrate {
namespace {

using connector::quote_text;

constexpr std::string_view kCopyingFile = "ndb-migrate-copying", kReservedFile = "ndb-migrate-reserved";
constexpr std::string_view kCannotReadLog = "1236";

std::string pattern_of_tables(const std::string& database) {
  std::string pattern;
  for (const char c : database) pattern += c == '_' ? "\\_" : std::string{c};
  return pattern + ".%";
}

std::string error_in(const connector::Row& status) {
  if (status.named("Slave_SQL_Running") != "Yes" && status.named("Last_SQL_Errno") != "0")
    return status.named("Last_SQL_Error");
  if (status.named("Slave_IO_Running") != "Yes") return status.named("Last_IO_Error");
  return {};
}

bool is_running(const connector::Row& status) {
  return status.named("Slave_IO_Running") == "Yes" && status.named("Slave_SQL_Running") == "Yes";
}

}  // namespace

Channel::Channel(Server& replica, Server& primary, const std::string& database)
    : replica_(replica),
      primary_(primary),
      database_(database),
      name_("migrate_" + database),
      tables_(pattern_of_tables(database)) {}

// All connections of a server share one GTID position, so there may be no other.
std::optional<connector::Row> Channel::read_status() {
  const connector::Rows all = replica_.session().rows("SHOW ALL SLAVES STATUS");
  for (const connector::Row& status : all) {
    if (status.named("Connection_name") == name_) continue;
    throw Obstacle(fmt::format("the {} is a replica already, by its connection '{}'; end that first", replica_.side(),
                               status.named("Connection_name")));
  }
  if (all.empty()) return std::nullopt;
  return all.front();
}

Mark Channel::mark() {
  const auto status = read_status();
  if (!status) return Mark::none;
  if (status->named("Using_Gtid") == "No") {
    if (status->named("Master_Log_File") == kCopyingFile) return Mark::copying;
    if (status->named("Master_Log_File") == kReservedFile) return Mark::reserved;
    fail(fmt::format("its connection '{}' was changed by hand, and uses no GTIDs", name_));
  }
  const std::string& id = status->named("Master_Server_Id");  // 0 until it has connected
  if (id != "0" && id != primary_.settings().at("server_id")) fail("it follows the server with the server_id " + id);
  return Mark::following;
}

std::string Channel::trouble() {
  const connector::Row status = read_status().value();
  if (std::string error = error_in(status); !error.empty()) return error;
  if (!is_running(status)) return "the replica is stopped";
  if (status.named("Replicate_Do_DB") != database_ || status.named("Replicate_Wild_Do_Table") != tables_)
    return "the replica has lost its filters, and applies the changes of other databases, too";
  return {};
}

std::optional<std::int64_t> Channel::lag_seconds() {
  std::int64_t seconds = 0;
  if (!parse_number(read_status().value().named("Seconds_Behind_Master"), &seconds)) return std::nullopt;
  return seconds;
}

std::vector<std::string> Channel::option_lines() const {
  std::string escaped;
  for (const char c : tables_) escaped.append(c == '\\' ? 2 : 1, c);
  return {fmt::format("{}.replicate_do_db = {}", name_, database_),
          fmt::format("{}.replicate_wild_do_table = {}", name_, escaped)};
}

void Channel::set_mark(Mark mark, std::chrono::seconds timeout) {
  if (read_status()) run("STOP SLAVE");
  run("CHANGE MASTER", fmt::format("TO {}, master_use_gtid = no, master_log_file = '{}', master_log_pos = 4",
                                   primary_.master_clauses(), mark == Mark::copying ? kCopyingFile : kReservedFile));
  run("START SLAVE", "IO_THREAD");
  wait_until(fmt::format("for the {} to reach the {}", replica_.side(), primary_.side()), timeout,
             [&] { return read_status().value().named("Last_IO_Errno") != "0"; });
  const connector::Row status = read_status().value();
  run("STOP SLAVE");
  if (status.named("Last_IO_Errno") != kCannotReadLog) fail(status.named("Last_IO_Error"));
  if (status.named("Master_Server_Id") != primary_.settings().at("server_id"))
    fail("master_host and master_port lead to the server with the server_id " + status.named("Master_Server_Id"));
}

void Channel::set_position(const std::string& primary_position) {
  const std::string position = merge_positions(primary_position, replica_.gtid_position());
  replica_.session().run("SET GLOBAL gtid_slave_pos = " + quote_text(position));
}

void Channel::follow(std::chrono::seconds timeout) {
  if (mark() == Mark::following && trouble().empty()) return;
  run("STOP SLAVE");
  connector::Session session = replica_.new_session();
  session.run("SET default_master_connection = " + quote_text(name_));
  session.run(fmt::format("SET GLOBAL replicate_do_db = {}, GLOBAL replicate_wild_do_table = {}", quote_text(database_),
                          quote_text(tables_)));
  run("CHANGE MASTER", fmt::format("TO {}, master_use_gtid = slave_pos", primary_.master_clauses()));
  run("START SLAVE");
  wait_until(fmt::format("for the {} to reach the {}", replica_.side(), primary_.side()), timeout, [&] {
    const connector::Row status = read_status().value();
    if (const std::string error = error_in(status); !error.empty()) fail(error);
    return is_running(status);
  });
}

void Channel::catch_up(std::chrono::seconds timeout) {
  const std::string wait = fmt::format("master_gtid_wait({}, 0.1)", quote_text(primary_.gtid_position()));
  wait_until(fmt::format("for the {} to catch up", replica_.side()), timeout, [&] {
    if (replica_.session().value(wait) == "0") return true;
    if (const std::string error = error_in(read_status().value()); !error.empty()) fail(error);
    return false;
  });
}

void Channel::remove() {
  if (!read_status()) return;
  run("STOP SLAVE");
  run("RESET SLAVE", "ALL");
}

void Channel::run(std::string_view verb, std::string_view rest) {
  replica_.session().run(fmt::format("{} {} {}", verb, quote_text(name_), rest));
}

void Channel::fail(std::string_view reason) const {
  throw Obstacle(fmt::format("the {} cannot follow the {}: {}", replica_.side(), primary_.side(), reason));
}

}  // namespace ndb::migrate
