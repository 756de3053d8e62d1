// A table that MariaDB defines, in the terms of the catalog.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

// What ALTER TABLE starts from.
struct Original {
  const meta::Table& table;
  const Alter_info& statement;
};

// Without foreign keys and the server's image. Whatever the cluster cannot keep is refused. MariaDB can only
// approximate some columns of other programs, so what an alteration leaves alone is taken from the original.
Result<meta::Table> definition_of(THD* thd, TABLE& form, const TableName& name, partition_info* partitions,
                                  const Original* original = nullptr);
// The default that MariaDB gives to the rows that are there when this field is added. Nothing: NULL.
Result<std::optional<std::string>> value_for_old_rows(Field& field, const meta::Column& column);
// Only MariaDB can compute such a column, but the cluster runs the cascades.
Failure check_keys_on_generated_columns(const TABLE& form, const meta::Table& t);
// Gives each foreign key its index, so that the catalog adds none that the image does not know.
void add_supporting_indexes(meta::Table* t, const meta::Table* original = nullptr);
// The catalog takes a first AUTO_INCREMENT number below 2^63. SchemaClient::create() raises the counter to a higher
// one.
meta::Table within_first_numbers(meta::Table t);
// Nothing: the cluster does not have it.
std::optional<meta::Collation> collation_of(const CHARSET_INFO* collation);
// The numbers of the columns that the expression uses, also through other generated columns.
std::vector<uint> fields_in(TABLE& form, Virtual_column_info& expression);

}  // namespace ndb::mariadb
