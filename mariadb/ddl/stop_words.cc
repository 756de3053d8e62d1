#include "stop_words.h"

#include <set>

#include "dictionary.h"
#include "local_tables.h"
#include "meta/word_table.h"
#include "settings.h"
#include "text_codec.h"

namespace ndb::mariadb {
namespace {

using Words = std::set<std::string>;

// InnoDB, too, then goes on with its built-in list.
Failure unsuitable(std::string why) { return {Error::no_such_table, std::move(why)}; }

Result<Words> words_in(TABLE& table) {
  Field& field = *table.field[0];
  if (view_of(field.field_name) != "value" || field.real_type() != MYSQL_TYPE_VARCHAR || !field.has_charset())
    return unsuitable("its first column is not a VARCHAR named 'value'");
  table.use_all_columns();
  const TextCodec codec(field.charset(), TextCodec::Escapes::no);
  Words words;
  std::size_t bytes = 0;
  int status = table.file->ha_rnd_init(true);
  SCOPE_EXIT([&] { table.file->ha_index_or_rnd_end(); });
  while (status == 0 && (status = table.file->ha_rnd_next(table.record[0])) == 0) {
    if (field.is_null() || (table.versioned() && !table.vers_end_field()->is_max())) continue;
    String buffer;
    const String* value = field.val_str(&buffer);
    Bytes word(value->ptr(), value->length());
    std::string scratch;
    if (!codec.to_utf8(&word, &scratch)) continue;  // no indexed text can have it
    if (const auto [place, is_new] = words.emplace(word); is_new) bytes += meta::stop_word_bytes(*place);
    if (bytes > meta::kStopWordBytesMax)
      return unsupported(fmt::format("stop words of more than {} bytes; shorten the list", meta::kStopWordBytesMax));
  }
  if (status == HA_ERR_END_OF_FILE) return words;
  table.file->print_error(status, MYF(0));
  return Failure{Error::bad_definition, {}};
}

// In a transaction of its own and without row locks, beside the tables that the statement has opened or locked.
Result<Words> read_words(THD* thd, const TableName& name) {
  const LEX_CSTRING database = lex_string(name.database), table = lex_string(name.table);
  TABLE_LIST list;
  list.init_one_table(&database, &table, nullptr, TL_READ);
  list.open_type = OT_BASE_ONLY;
  start_new_trans own_transaction(thd);
  Query_tables_list of_statement;
  thd->lex->reset_n_backup_query_tables_list(&of_statement);
  thd->lex->sql_command = SQLCOM_SELECT;
  const enum_tx_isolation level = std::exchange(thd->tx_isolation, ISO_READ_COMMITTED);
  SCOPE_EXIT([&] {
    if (thd->lock != nullptr) thd->commit_whole_transaction_and_close_tables();
    thd->tx_isolation = level;
    thd->lex->restore_backup_query_tables_list(&of_statement);
  });
  if (open_and_lock_tables(thd, &list, false, MYSQL_OPEN_IGNORE_FLUSH | MYSQL_OPEN_IGNORE_LOGGING_FORMAT))
    return Failure{Error::bad_definition, {}};
  return words_in(*list.table);
}

// `path`: "database/table", spelled as the names of files are.
Result<Words> words_at(THD* thd, const std::string& path) {
  if (Failure f = dictionary().catalog().failure()) return f;
  if (std::ranges::count(path, '/') != 1) return unsuitable("its name is not of the form 'database/table'");
  const TableName name = TableName::of_path(("./" + path).c_str());
  if (!is_local_table(name)) return unsuitable("this server has no such local table");
  return read_words(thd, name);
}

}  // namespace

Failure take_stop_words(THD* thd, meta::FullTextIndex* index) {
  const std::string path = settings::stop_word_table(thd);
  if (path.empty()) return {};
  const Result<Words> words = words_at(thd, path);
  if (words.error() == Error::no_such_table) {
    warn(thd,
         fmt::format("index '{}' does not take the stop words of '{}': {}", index->name, path, words.failure().text));
    return {};
  }
  if (!words) return words.failure();
  index->stop_words.assign(words->begin(), words->end());
  index->skips_stop_words = !words->empty();
  return {};
}

}  // namespace ndb::mariadb
