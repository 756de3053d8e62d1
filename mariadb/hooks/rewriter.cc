#include "rewriter.h"

#include <sql_parse.h>

#include "session.h"

namespace ndb::mariadb {
namespace {

// MariaDB has noted the old end of the query, and would use it to find a second statement.
void take_as_one_statement(THD* thd) {
  if ((thd->client_capabilities & CLIENT_MULTI_STATEMENTS) != 0)
    Session::of(thd).notes().is_limited_to_one_statement = true;
  thd->client_capabilities &= ~CLIENT_MULTI_STATEMENTS;
}

void allow_several_statements(THD* thd) {
  if (std::exchange(Session::of(thd).notes().is_limited_to_one_statement, false))
    thd->client_capabilities |= CLIENT_MULTI_STATEMENTS;
}

void rewrite_event(THD* thd, unsigned int, const void* data) {
  const auto& event = *static_cast<const mysql_event_general*>(data);
  if (thd == nullptr) return;
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_STATUS) return allow_several_statements(thd);
  if (event.event_subclass != MYSQL_AUDIT_GENERAL_LOG || thd->get_command() != COM_QUERY) return;
  // Stored programs and EXECUTE log statements that are parsed already.
  if (thd->spcont != nullptr || event.general_query != thd->query() ||
      std::string_view(event.general_command, event.general_command_length) != "Query")
    return;
  const auto plain = compat::rewrite_query({thd->query(), thd->query_length()}, lexis_of(thd));
  if (!plain) return;
  if (plain->size() == thd->query_length()) {
    plain->copy(thd->query(), plain->size());
  } else {
    if (plain->find(';') != plain->npos) take_as_one_statement(thd);
    alloc_query(thd, plain->data(), static_cast<uint>(plain->size()));
  }
}

}  // namespace

compat::Lexis lexis_of(THD* thd) {
  return {.backslash_escapes = (thd->variables.sql_mode & MODE_NO_BACKSLASH_ESCAPES) == 0,
          .ansi_quotes = (thd->variables.sql_mode & MODE_ANSI_QUOTES) != 0,
          .ascii_in_characters = thd->charset()->escape_with_backslash_is_dangerous != 0};
}

st_mysql_audit rewriter = {MYSQL_AUDIT_INTERFACE_VERSION, nullptr, rewrite_event, {MYSQL_AUDIT_GENERAL_CLASSMASK}};

}  // namespace ndb::mariadb
