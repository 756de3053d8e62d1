// Replaces a function of a table in information_schema with one that calls it and adds to its work.
#pragma once
#include "server.h"

#include <sql_i_s.h>
#include <sql_show.h>

namespace ndb::mariadb {

template <auto kMember>
class SchemaTableHook {
 public:
  using Function = std::remove_reference_t<decltype(std::declval<ST_SCHEMA_TABLE&>().*kMember)>;

  constexpr explicit SchemaTableHook(std::string_view table) : table_{table.data(), table.size()} {}

  // It does nothing if the table belongs to a plugin that is not running.
  void set(Function replacement, bool is_on) {
    ST_SCHEMA_TABLE* table = find_schema_table(nullptr, &table_);
    if (table == nullptr) return;
    if (table->*kMember != replacement) original_ = table->*kMember;
    table->*kMember = is_on ? replacement : original_;
  }
  int call_original(auto... arguments) const { return original_(arguments...); }

 private:
  LEX_CSTRING table_;
  Function original_ = nullptr;
};

inline Field& result_field(TABLE& result, const char* name) {
  const std::span fields(result.field, result.s->fields);
  const auto field = std::ranges::find_if(fields, [&](Field* f) { return same_identifier(f->field_name.str, name); });
  NDB_CHECK(field != fields.end());
  return **field;
}

}  // namespace ndb::mariadb
