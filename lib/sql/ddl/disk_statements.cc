#include "sql/ddl/disk_statements.h"

#include "base/utf8.h"
#include "sql/ddl/clauses.h"
#include "sql/ddl/definition_context.h"
#include "sql/token_reader.h"

namespace ndb::sql {

namespace {

class DiskStatementReader {
 public:
  explicit DiskStatementReader(const std::string& statement) : w_(statement) {}

  Result<DiskStatement> read() {
    Failure f = head();
    while (!f && !w_.at_end()) f = option();
    const bool grows = x_.grow_bytes != 0 || x_.max_bytes != 0;
    if (!f && x_.change == Change::set_growth && !grows)
      f = bad_definition("ALTER TABLESPACE takes ADD DATAFILE, DROP DATAFILE, AUTOEXTEND_SIZE or MAX_SIZE");
    if (!f && grows && x_.change != Change::set_growth && x_.change != Change::create_tablespace)
      result_.warnings.emplace_back("AUTOEXTEND_SIZE and MAX_SIZE have no effect here: they belong to a tablespace");
    return f ? Result<DiskStatement>(f) : result_;
  }

 private:
  using Change = meta::ChangeDiskObjects::Change;

  Failure head() {
    const bool creates = w_.take("CREATE"), drops = !creates && w_.take("DROP");
    if (!creates && !drops) w_.take("ALTER");
    const bool group = w_.take({"LOGFILE", "GROUP"});
    if (!group && !w_.take("TABLESPACE"))
      return bad_definition("write CREATE, ALTER or DROP, and then TABLESPACE or LOGFILE GROUP");
    x_.if_needed = creates ? w_.take({"IF", "NOT", "EXISTS"}) : drops && w_.take({"IF", "EXISTS"});
    if (Failure f = name(&x_.name)) return f;
    if (drops) {
      x_.change = group ? Change::drop_logfile_group : Change::drop_tablespace;
      return {};
    }
    if (group) {
      x_.change = creates ? Change::create_logfile_group : Change::add_undofile;
      return w_.take({"ADD", "UNDOFILE"}) ? file() : bad_definition("write ADD UNDOFILE 'name' behind the group");
    }
    if (w_.take({"ADD", "DATAFILE"})) {
      x_.change = creates ? Change::create_tablespace : Change::add_datafile;
      return file();
    }
    if (creates) return bad_definition("write ADD DATAFILE 'name' behind the tablespace");
    x_.change = w_.take({"DROP", "DATAFILE"}) ? Change::drop_datafile : Change::set_growth;
    return x_.change == Change::drop_datafile ? file() : Failure{};
  }

  Failure name(std::string* name) {
    if (w_.at_end() || w_.peek().kind > Token::Kind::string) return bad_definition("syntax error: a name is missing");
    *name = unquoted(w_.item());
    return {};
  }

  Failure file() {
    if (!w_.is_string()) return bad_definition("write the name of the file in quotes");
    x_.file = unquoted(w_.item());
    return {};
  }

  Failure size(const std::string& option, std::uint64_t* bytes) {
    w_.take("=");
    std::string text = w_.item();
    if (w_.is("K") || w_.is("M") || w_.is("G") || w_.is("T")) text += w_.item();
    if (meta::parse_size(text, bytes) && *bytes <= INT64_MAX && (*bytes != 0 || bytes != &x_.bytes)) return {};
    return bad_definition(fmt::format("{} takes a size such as 128M or 2G, not '{}'", option, text));
  }

  Failure option() {
    std::uint64_t unused = 0;
    for (const auto& [word, bytes] : {std::pair{"INITIAL_SIZE", &x_.bytes},
                                      {"EXTENT_SIZE", &x_.extent_bytes},
                                      {"AUTOEXTEND_SIZE", &x_.grow_bytes},
                                      {"MAX_SIZE", &x_.max_bytes},
                                      {"UNDO_BUFFER_SIZE", &x_.buffer_bytes},
                                      {"REDO_BUFFER_SIZE", &unused}}) {
      if (w_.take(word)) return size(word, bytes);
    }
    if (x_.change == Change::create_tablespace && w_.take({"USE", "LOGFILE", "GROUP"})) return name(&x_.logfile_group);
    if (w_.take("NO_WAIT")) {
      result_.waits = false;
    } else if (w_.take("ENGINE") || w_.take({"STORAGE", "ENGINE"})) {
      w_.take("=");
      const std::string engine = unquoted(w_.item());
      if (!same_name(engine, "NDB") && !same_name(engine, "NDBCLUSTER"))
        return bad_definition("tablespaces and log file groups take ENGINE=NDB, not '" + engine + "'");
    } else if (w_.take("NODEGROUP") || w_.take("COMMENT")) {  // NDB ignores both
      w_.take("=");
      w_.item();
    } else if (!w_.take(",") && !w_.take("WAIT")) {
      return bad_definition("'" + w_.rest() + "' has no meaning here; see ndb-sql(1)");
    }
    return {};
  }

  TokenReader w_;
  DiskStatement result_;
  meta::ChangeDiskObjects& x_ = result_.change;
};

}  // namespace

bool is_about_disk_objects(const std::string& statement) {
  const std::vector<std::string> w = words(statement, 2);
  return w.size() == 2 && (w[0] == "CREATE" || w[0] == "ALTER" || w[0] == "DROP") &&
         (w[1] == "TABLESPACE" || w[1] == "LOGFILE");
}

Result<DiskStatement> parse_disk_statement(const std::string& statement) {
  if (Failure f = check_syntax(statement)) return f;
  if (!is_utf8(statement)) return bad_definition("the statement is not UTF-8");
  return DiskStatementReader(statement).read();
}

}  // namespace ndb::sql
