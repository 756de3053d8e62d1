// What all sources of the engine share. Each includes this header first.
//
// Inside the namespace ndb, `handler` names lib/handler; MariaDB's class is `::handler`.
#pragma once
#include "server_version.h"

#include <functional>
#include <string_view>
#include <vector>

#include "base/errors.h"
#include "base/text.h"
#include "commands.h"
#include "os/files.h"

namespace ndb::mariadb {

inline std::string_view view_of(const LEX_CSTRING& s) { return {s.str == nullptr ? "" : s.str, s.length}; }
inline std::string_view view_of(const uchar* bytes, std::size_t n) { return {reinterpret_cast<const char*>(bytes), n}; }

// MariaDB's lists do not suit a range-based for loop in C++20.
template <class T>
std::vector<std::reference_wrapper<T>> items_of(const List<T>& list) {
  std::vector<std::reference_wrapper<T>> items;
  List_iterator_fast<T> iterator(const_cast<List<T>&>(list));
  while (T* item = iterator++) items.emplace_back(*item);
  return items;
}

inline handlerton* ndbcluster_hton = nullptr;  // of both names (hooks/engine_alias.h)
inline bool is_ours(const handlerton* engine) { return engine != nullptr && engine == ndbcluster_hton; }

// The cluster also stores a virtual column that is in an index.
inline bool is_stored(const Field& field) {
  if ((field.flags & LONG_UNIQUE_HASH_FIELD) != 0) return false;  // digests take its place (digest.h)
  return field.stored_in_db() || (field.flags & PART_KEY_FLAG) != 0;
}

inline bool is_long_unique(const KEY& key) { return key.algorithm == HA_KEY_ALG_LONG_HASH; }
inline bool is_fulltext(const KEY& key) { return key.algorithm == HA_KEY_ALG_FULLTEXT; }

// It stays a warning in a strict sql_mode. A statement gives each text once.
inline void warn(THD* thd, const std::string& text,
                 Sql_condition::enum_warning_level level = Sql_condition::WARN_LEVEL_WARN) {
  const Abort_on_warning_instant_set goes_on(thd, false);
  const std::string message = "NDB: " + text;
  Diagnostics_area& conditions = *thd->get_stmt_da();
  const bool are_its_own = conditions.warning_info_id() == static_cast<ulonglong>(thd->query_id);
  if (are_its_own && conditions.has_sql_condition(message.c_str(), message.size())) return;
  push_warning(thd, level, ER_GET_ERRMSG, message.c_str());
}

// For a definition that earlier releases have accepted. scripts/suites/lockstep.py looks for these words.
inline void warn_as_unportable(THD* thd, const std::string& text) { warn(thd, text + "; InnoDB may refuse that"); }

inline LEX_CSTRING lex_string(const std::string& text) { return {text.c_str(), text.size()}; }

inline std::string in_data_directory(std::string_view name) { return mysql_real_data_home + std::string(name); }

// Empty: the file is missing, too large or unreadable.
inline std::string text_of_file(const std::string& path, std::size_t bytes_max = std::size_t{1} << 30) {
  Result<std::string> text = os::read_file(path, bytes_max);
  return text ? std::move(*text) : std::string();
}

// Of what the engine does not support; the client gets error 1235.
inline Failure unsupported(const std::string& what) {
  return {Error::not_supported, "ENGINE=NDB does not support " + what};
}

}  // namespace ndb::mariadb
