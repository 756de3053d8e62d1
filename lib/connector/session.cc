#include "connector/session.h"

#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>
#include <mariadb/mysqld_error.h>

#include <new>

#include "base/text.h"

namespace ndb::connector {
namespace {

constexpr std::string_view kSessionSettings =
    "SET NAMES utf8mb4, sql_mode = '', sql_quote_show_create = ON, sql_select_limit = ~0, max_join_size = ~0, "
    "autocommit = ON, max_statement_time = 0, time_zone = '+00:00', wait_timeout = 2147483, net_write_timeout = 86400, "
    "idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, query_cache_type = OFF";

struct TextOption {
  const char* name;
  mysql_option option;
};
constexpr TextOption kLoginOptions[] = {{"default-auth", MYSQL_DEFAULT_AUTH},
                                        {"plugin-dir", MYSQL_PLUGIN_DIR},
                                        {"server-public-key-path", MYSQL_SERVER_PUBLIC_KEY}};
constexpr TextOption kTlsOptions[] = {{"ssl-ca", MYSQL_OPT_SSL_CA},
                                      {"ssl-capath", MYSQL_OPT_SSL_CAPATH},
                                      {"ssl-cert", MYSQL_OPT_SSL_CERT},
                                      {"ssl-cipher", MYSQL_OPT_SSL_CIPHER},
                                      {"ssl-crl", MYSQL_OPT_SSL_CRL},
                                      {"ssl-crlpath", MYSQL_OPT_SSL_CRLPATH},
                                      {"ssl-fp", MARIADB_OPT_TLS_PEER_FP},
                                      {"ssl-fplist", MARIADB_OPT_TLS_PEER_FP_LIST},
                                      {"ssl-key", MYSQL_OPT_SSL_KEY},
                                      {"ssl-passphrase", MARIADB_OPT_TLS_PASSPHRASE},
                                      {"tls-version", MARIADB_OPT_TLS_VERSION}};

unsigned number_option(const Login& login, const char* name, unsigned fallback = 0) {
  const char* const value = login.find(name);
  return value != nullptr ? static_cast<unsigned>(std::stoul(value)) : fallback;
}

void set_text_option(MYSQL* connection, const Login& login, const TextOption& text) {
  if (const char* const value = login.find(text.name)) mysql_options(connection, text.option, value);
}

void set_switch(MYSQL* connection, mysql_option option, bool is_on) {
  const my_bool value = is_on ? 1 : 0;
  mysql_options(connection, option, &value);
}

// Like mariadb, it uses TLS if the server offers it, and insists on it only if it must verify the server. Whether it
// must by default depends on the library's version, as it does for mariadb.
void set_tls_options(MYSQL* connection, const Login& login) {
  if (number_option(login, "ssl", 1) == 0) return set_switch(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, false);
  set_switch(connection, MYSQL_OPT_SSL_ENFORCE, true);
  if (const char* const verifies = login.find("ssl-verify-server-cert"))
    set_switch(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, *verifies == '1');
  for (const TextOption& text : kTlsOptions) set_text_option(connection, login, text);
}

void set_options(MYSQL* connection, const Login& login) {
  const unsigned sends_files = 0;
  mysql_options(connection, MYSQL_OPT_LOCAL_INFILE, &sends_files);
  mysql_options(connection, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  const unsigned timeout_s = number_option(login, "connect-timeout");
  mysql_options(connection, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s);
  if (const char* const name = login.find("protocol")) {
    const unsigned protocol = same_name(name, "tcp") ? MYSQL_PROTOCOL_TCP : MYSQL_PROTOCOL_SOCKET;
    mysql_options(connection, MYSQL_OPT_PROTOCOL, &protocol);
  }
  if (number_option(login, "compress") != 0) mysql_options(connection, MYSQL_OPT_COMPRESS, nullptr);
  for (const std::string& command : login.init_commands())
    mysql_options(connection, MYSQL_INIT_COMMAND, command.c_str());
  for (const TextOption& text : kLoginOptions) set_text_option(connection, login, text);
  set_tls_options(connection, login);
}

bool ends_session(unsigned error) {
  if (error >= CR_MIN_ERROR && error <= CR_MAX_ERROR) return true;
  if (error >= CER_MIN_ERROR && error <= CER_MAX_ERROR) return true;
  return error == ER_CONNECTION_KILLED || error == ER_SERVER_SHUTDOWN;
}

Rows rows_of(MYSQL_RES* result) {
  const unsigned columns = mysql_num_fields(result);
  const auto names = std::make_shared<std::vector<std::string>>();
  for (unsigned column = 0; column < columns; column++)
    names->emplace_back(mysql_fetch_field_direct(result, column)->name);
  Rows rows;
  while (const char* const* const values = mysql_fetch_row(result)) {
    const unsigned long* const lengths = mysql_fetch_lengths(result);
    Row::Fields fields(columns);
    for (unsigned column = 0; column < columns; column++) {
      if (values[column] != nullptr) fields[column].emplace(values[column], lengths[column]);
    }
    rows.emplace_back(names, std::move(fields));
  }
  return rows;
}

}  // namespace

bool Refusal::is_about_rights() const {
  return number_ == ER_DBACCESS_DENIED_ERROR || number_ == ER_TABLEACCESS_DENIED_ERROR ||
         number_ == ER_COLUMNACCESS_DENIED_ERROR || number_ == ER_SPECIFIC_ACCESS_DENIED_ERROR;
}

bool Refusal::is_about_absent_object() const { return number_ == ER_NO_SUCH_TABLE || number_ == ER_TRG_DOES_NOT_EXIST; }

void Session::Close::operator()(MYSQL* connection) const { mysql_close(connection); }

// It chooses no database, because SHOW CREATE VIEW would then leave that name out.
Session::Session(const Login& login, std::string label) : connection_(mysql_init(nullptr)), label_(std::move(label)) {
  if (!connection_) throw std::bad_alloc();
  set_options(connection_.get(), login);
  if (mysql_real_connect(connection_.get(), login.find("host"), login.find("user"), login.find("password"), nullptr,
                         number_option(login, "port"), login.find("socket"), 0) == nullptr) {
    throw Disconnected(label_ + mysql_error(connection_.get()));
  }
  run(kSessionSettings);
}

Rows Session::rows(std::string_view statement) {
  send(statement);
  return receive();
}

Row Session::row(std::string_view statement) {
  Rows found = rows(statement);
  if (found.empty()) throw Refusal(ER_SP_FETCH_NO_DATA, fmt::format("{}no row answers {}", label_, statement));
  return std::move(found.front());
}

bool Session::try_run(std::string_view statement) {
  try {
    run(statement);
    return true;
  } catch (const Refusal&) {
    return false;
  }
}

std::string Session::value(std::string_view expression) { return row(fmt::format("SELECT {}", expression))[0]; }

void Session::send(std::string_view statement) {
  if (mysql_send_query(connection_.get(), statement.data(), statement.size()) != 0) throw_error();
}

Rows Session::receive() {
  if (mysql_read_query_result(connection_.get()) != 0) throw_error();
  if (mysql_field_count(connection_.get()) == 0) return {};
  const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(mysql_store_result(connection_.get()),
                                                                mysql_free_result);
  if (!result) throw_error();
  return rows_of(result.get());
}

void Session::throw_error() const {
  const unsigned number = mysql_errno(connection_.get());
  const std::string message = label_ + mysql_error(connection_.get());
  if (ends_session(number)) throw Disconnected(message);
  throw Refusal(number, message);
}

}  // namespace ndb::connector
