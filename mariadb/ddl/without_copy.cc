#include "without_copy.h"

#include "meta/apply/apply_rules.h"
#include "partitions.h"
#include "row_conversion.h"
#include "schema_client.h"
#include "store/row_converter.h"
#include "table_copy.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

// Compares the cluster's conversion of a row with MariaDB's, which is in record[0].
class ConversionTest {
 public:
  ConversionTest(TABLE& altered, const Alter_info& statement, const Alteration& alteration)
      : converter_(bridge(alteration.old(), alteration.change()), alteration.change().table) {
    const meta::Table& t = alteration.change().table;
    Field** next = altered.field;
    for (const Create_field& given : items_of(statement.create_list)) {
      Field* field = *next++;
      const int column = t.column(view_of(field->field_name));
      if (column < 0 || given.field == nullptr) continue;
      const bool gets_numbers =
          field->unireg_check == Field::NEXT_NUMBER && given.field->unireg_check != Field::NEXT_NUMBER;
      fields_.push_back({field, FieldCodec(*field, t.columns[static_cast<std::size_t>(column)]),
                         static_cast<std::uint16_t>(column), gets_numbers,
                         my_charset_same(field->charset(), given.field->charset()) != 0});
    }
  }

  bool agrees(Bytes old_image) {
    image_.clear();
    return !converter_.convert(old_image, image_) &&
           std::ranges::all_of(fields_, [&](const Tested& f) { return agrees(f); });
  }

 private:
  struct Tested {
    Field* field;
    FieldCodec codec;
    std::uint16_t column;
    bool gets_numbers, keeps_charset;
  };

  bool agrees(const Tested& f) const {
    const store::Value value = converter_.to().get(image_.view(), f.column);
    if (f.gets_numbers && (value.is_null() || value.u == 0)) return false;
    if (value.is_null() || f.field->is_null()) return value.is_null() == f.field->is_null();
    if (value.reference) return f.keeps_charset;  // a long value stays as it is
    std::string scratch;
    std::vector<uchar> other(f.field->pack_length());
    return f.codec.write(value, other.data(), &scratch) && f.field->cmp_binary(f.field->ptr, other.data()) == 0;
  }

  const store::RowConverter converter_;
  std::vector<Tested> fields_;
  Writer image_;
};

}  // namespace

Failure test_rows_instead_of_copy(TABLE& old, TABLE& altered, const Alter_info& statement,
                                  const Alteration& alteration) {
  THD* thd = old.in_use;
  const Strictness strictness(thd, thd->is_strict_mode() ? Strictness::strict : Strictness::silent);
  RowConversion conversion(altered, statement);
  std::optional<ConversionTest> test;
  if (alteration.takes_rows()) test.emplace(altered, statement, alteration);
  TableRows rows(old, TableName::of(alteration.old()));
  const auto visit = [&](std::uint64_t number) -> Result<bool> {
    thd->get_stmt_da()->reset_current_row_for_warning(static_cast<int>(number));
    conversion.convert();
    if (!thd->is_error()) altered.verify_constraints(false);
    if (!thd->is_error() && check_partition(altered) != 0)
      altered.part_info->print_no_partition_found(&altered, MYF(0));
    if (thd->is_error()) return Failure{Error::check_violation, {}};
    if (test && test->agrees(rows.image())) return true;
    if (!TableCopy::is_possible()) return copy_needs_upgrade();
    return unsupported("this conversion beside a change of a foreign key's column");
  };
  if (Failure f = rows.read(visit, TableRows::Order::primary)) return f;
  const Abort_on_warning_instant_set goes_on(thd, false);
  std::string warning = "NDB has not tested the rows that others write during this statement";
  if (!TableCopy::is_possible()) warning += "; that needs 'ndb-mgm upgrade'";
  push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR, warning.c_str());
  return {};
}

Failure add_postponed_keys(THD* thd, const Alteration& alteration) {
  if (alteration.postponed_keys().empty()) return {};
  const auto known = dictionary().find(TableName::of(alteration.change().table));
  if (!known) return known.failure();
  const meta::Table& now = (*known)->table.definition();
  meta::Table t = meta::rules::as_defined(now);
  t.foreign.insert(t.foreign.end(), alteration.postponed_keys().begin(), alteration.postponed_keys().end());
  const auto change = schema::change_by_names(now, std::move(t), {});
  Failure failure = change ? SchemaClient(thd).redefine(now, *change, 0) : change.failure();
  if (!failure) failure = SchemaClient(thd).await_indexes_and_columns(now.name, dictionary().catalog_version());
  if (failure) failure.text = failure.sentence() + "; the table has its other changes";
  return failure;
}

}  // namespace ndb::mariadb
