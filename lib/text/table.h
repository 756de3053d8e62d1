// Table definitions as JSON: read by `ndb create table` and shown by `ndb describe table` (docs/internals/PROTOCOL.md).
// Every definition that is shown can be read again. Only text/table.cc uses the JSON library.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/errors.h"
#include "meta/command.h"
#include "text/answer.h"
#include "text/json.h"

namespace ndb::text {

// Fails with bad_definition and words that name the member; whether the definition makes sense (keys, lengths) is
// checked by the catalog's rules. `with_old_rows`: also reads Column::old_rows, which a new table must not have.
Result<meta::CreateTable> parse_table(std::string_view json, bool with_old_rows = false);
// A definition with its id and its identities, as write_state() gives it.
Result<meta::TableState> parse_state(std::string_view json);

// {"tables":["a", "b"]}: the tables of `ndb start reorg`.
Result<std::vector<std::string>> parse_names(std::string_view json);

// Members columns, primary_key, distribution_key and, when there are any, unique and indexes of an open object.
void write_definition(Json& json, const meta::Table& table);

// The same with the member `identity`, also in each column.
void write_definition(Json& json, const meta::Table& table, const meta::TableIdentity& identity);
void write_state(Json& json, const meta::TableState& state);  // a whole object

// The arguments `origin` and `identity` of a request that changes a definition.
Keys write_provenance(const meta::Provenance& p);
Result<meta::Provenance> parse_provenance(std::string_view origin, std::string_view identity);
Keys write_disk_change(const meta::ChangeDiskObjects& x);  // the arguments of `ndb change disk objects`

// The argument `origins` of `ndb redefine table`: a hexadecimal number for each column, or "-" for a new one, with
// commas.
std::string write_origins(const std::vector<std::uint16_t>& origins);
Result<std::vector<std::uint16_t>> parse_origins(std::string_view text);
// {"tables":["a", "shop.b", "shop"]}: a name, a new name and its database for each pair of `ndb rename tables`.
std::string write_renames(const meta::RenameTables& renames);
Result<meta::RenameTables> parse_renames(std::string_view json);

// A change of a table as `ndb alter table` has it. It names columns, so both sides need the table.
std::string write_change(const meta::AlterTable& change, const meta::Table& table);
Result<meta::AlterTable> parse_change(std::string_view json, const meta::Table& table);

}  // namespace ndb::text
