#include "uninstall.h"

#include "admission.h"
#include "rewriter.h"

namespace ndb::mariadb {
namespace {

bool is_same_plugin(std::string_view a, std::string_view b) {
  return system_charset_info->strnncollsp(a.data(), a.size(), b.data(), b.size()) == 0;
}

bool removes_engine(const LEX& lex) {
  const st_plugin_dl* library = hton2plugin[ndbcluster_hton->slot]->plugin_dl;
  NDB_CHECK(library != nullptr);
  if (lex.comment.str == nullptr) {  // UNINSTALL SONAME
    const std::string file(view_of(lex.ident));
    return is_same_plugin(file, view_of(library->dl)) || is_same_plugin(file + ".so", view_of(library->dl));
  }
  for (const st_maria_plugin* plugin = library->plugins; plugin->info != nullptr; plugin++) {
    if (is_same_plugin(view_of(lex.comment), plugin->name)) return plugin->info != &rewriter;
  }
  return false;
}

}  // namespace

void refuse_to_uninstall(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_UNINSTALL_PLUGIN || !removes_engine(*thd->lex)) return;
  veto_statement(thd, {Error::illegal_change,
                       "the engine cannot be uninstalled from a running server; remove it from the option files and "
                       "from mysql.plugin, and restart the server"});
}

}  // namespace ndb::mariadb
