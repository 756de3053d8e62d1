#include "server.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "cli/options_on_disk.h"
#include "connector/quoting.h"
#include "os/waiting.h"

namespace ndb::migrate {
namespace {

constexpr int kEventsPerPage = 10'000;

connector::Login read_login(const std::string& file) {
  const auto login = connector::Login::read(kTool, {"--defaults-file=" + file});
  if (!login) throw Obstacle(login.failure().sentence());
  return *login;
}

// A failure does not repeat a value, which may be a password.
std::string master_clause(const std::string& name, const std::string& value, const std::string& file) {
  constexpr std::string_view kNumbers[] = {"master_port", "master_ssl", "master_ssl_verify_server_cert"};
  constexpr std::string_view kTexts[] = {"master_host",       "master_user",    "master_password",    "master_ssl_ca",
                                         "master_ssl_capath", "master_ssl_crl", "master_ssl_crlpath", "master_ssl_cert",
                                         "master_ssl_cipher", "master_ssl_key"};
  if (std::ranges::contains(kTexts, name)) return fmt::format("{} = {}", name, connector::quote_text(value));
  if (!std::ranges::contains(kNumbers, name)) throw Obstacle(fmt::format("{} in '{}' is not known", name, file));
  std::int64_t number = 0;
  if (!parse_number(value, &number) || number < 0) throw Obstacle(fmt::format("{} in '{}' needs a number", name, file));
  return fmt::format("{} = {}", name, number);
}

std::string read_master_clauses(const std::string& file, const connector::Login& login) {
  const auto words = cli::read_option_files(kTool, {kTool}, {{file, true}});
  if (!words) throw Obstacle(words.failure().sentence());
  std::map<std::string, std::string> values;
  for (const std::string name : {"host", "port"}) {
    if (const char* const value = login.find(name)) values["master_" + name] = value;
  }
  for (const std::string& word : *words) {
    const std::size_t equals = word.find('=');
    std::string name = word.substr(2, equals - 2);
    std::ranges::replace(name, '-', '_');
    values[name] = equals == word.npos ? "" : word.substr(equals + 1);
  }
  for (const char* const name : {"master_host", "master_user", "master_password"}) {
    if (!values.contains(name)) throw Obstacle(fmt::format("'{}' needs {} under [{}]", file, name, kTool));
  }
  std::string clauses;
  for (const auto& [name, value] : values) clauses += (clauses.empty() ? "" : ", ") + master_clause(name, value, file);
  return clauses;
}

// The user's file could have a group for mariadb-dump that leaves rows out, or lead it to another server.
os::Fd write_login_file(const connector::Login& login) {
  std::string text = "[client]\n";
  for (const auto& [name, value] : login.values()) {
    if (name.starts_with("defaults-") || name == "init-command" || name == "connect-timeout") continue;
    text += name + "=\"";
    for (const char c : value) text += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
    text += "\"\n";
  }
  os::Fd file(::memfd_create("login", MFD_CLOEXEC));
  if (!file || ::fchmod(file.get(), 0600) != 0)
    throw Obstacle(os::os_failure("make", "a login file", errno).sentence());
  if (const Failure failure = os::write_all(file.get(), text, "a login file")) throw Obstacle(failure.sentence());
  return file;
}

// Of a line of SHOW BINLOG EVENTS.
void add_written_table(const connector::Row& event, const std::string& database, std::set<std::string>* tables) {
  const std::string &type = event.named("Event_type"), &info = event.named("Info");
  if (type.starts_with("Query") && info.starts_with("use " + connector::quote_name(database))) tables->emplace();
  if (type != "Table_map") return;
  std::string_view name = std::string_view(info).substr(info.find('(') + 1);  // "table_id: 18 (shop.orders)"
  name.remove_suffix(1);
  if (name.starts_with(database + ".")) tables->emplace(name.substr(database.size() + 1));
}

}  // namespace

Server::Server(std::string side, const std::string& file)
    : side_(std::move(side)),
      login_(read_login(file)),
      master_clauses_(read_master_clauses(file, login_)),
      login_file_(write_login_file(login_)),
      session_(login_, fmt::format("the {}: ", side_)) {
  for (const connector::Row& row : session_.rows("SHOW GLOBAL VARIABLES")) settings_[row[0]] = row[1];
  const connector::Rows log = session_.rows("SHOW MASTER STATUS");
  settings_["binlog_do_db"] = log.empty() ? "" : log.front().named("Binlog_Do_DB");
  settings_["binlog_ignore_db"] = log.empty() ? "" : log.front().named("Binlog_Ignore_DB");
}

std::string Server::login_path() const { return fmt::format("/proc/{}/fd/{}", ::getpid(), login_file_.get()); }

// The cluster's log lags behind the commits. A snapshot waits for it, however long that takes.
void Server::await_log() {
  session_.run("START TRANSACTION WITH CONSISTENT SNAPSHOT");
  session_.run("COMMIT");
}

std::string Server::gtid_position() {
  await_log();
  return session_.value("@@gtid_binlog_pos");
}

LogPlace Server::log_end() {
  await_log();
  const connector::Row status = session_.row("SHOW MASTER STATUS");
  return {status[0], status.integer(1)};
}

std::set<std::string> Server::tables_written_since(const LogPlace& place, const std::string& database) {
  await_log();
  const connector::Rows files = session_.rows("SHOW BINARY LOGS");
  const auto first = std::ranges::find(files, place.file, [](const connector::Row& file) { return file[0]; });
  if (first == files.end()) throw Obstacle(fmt::format("the {} has purged its binary log {}", side_, place.file));
  std::set<std::string> tables;
  std::int64_t offset = place.offset;
  for (const connector::Row& file : std::ranges::subrange(first, files.end())) {
    while (offset < file.integer(1)) {
      // The offset of the event behind the page is exact, whereas End_log_pos has 32 bits.
      const connector::Rows events = session_.rows(fmt::format(
          "SHOW BINLOG EVENTS IN {} FROM {} LIMIT {}", connector::quote_text(file[0]), offset, kEventsPerPage + 1));
      for (const connector::Row& event : events) add_written_table(event, database, &tables);
      if (std::ssize(events) <= kEventsPerPage) break;
      offset = events.back().integer(1);
    }
    offset = 0;
  }
  return tables;
}

void wait_until(const std::string& what, std::chrono::seconds timeout, const std::function<bool()>& is_done) {
  const os::Waiting waiting(what);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!is_done()) {
    if (std::chrono::steady_clock::now() >= deadline)
      throw Timeout(fmt::format("waited {} s {}", timeout.count(), what));
    os::Waiting::sleep(20 * kMillisecond);
  }
}

}  // namespace ndb::migrate
