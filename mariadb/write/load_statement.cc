#include "load_statement.h"

#include "statement.h"

namespace ndb::mariadb {
namespace {

// Of "Records: 7  Deleted: 0  Skipped: 0 ..", in any language.
std::array<ulong, 3> counts_in(const char* text) {
  std::array<ulong, 3> counts{};
  for (ulong& count : counts) {
    char* end = nullptr;
    count = std::strtoul(text + std::strcspn(text, "0123456789"), &end, 10);
    text = end;
  }
  return counts;
}

void correct_answer(THD* thd, ulong skipped, ulong replaced) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  if (!answer.is_ok()) return;
  const ulonglong affected = answer.affected_rows(), insert_id = answer.last_insert_id();
  const auto [records, deleted, left_out] = counts_in(answer.message());
  char text[MYSQL_ERRMSG_SIZE];
  my_snprintf(text, sizeof text, ER_THD(thd, ER_LOAD_INFO), records, deleted + replaced, left_out + skipped,
              static_cast<long>(answer.current_statement_warn_count()));
  answer.reset_diagnostics_area();
  thd->affected_rows -= affected;  // my_ok() adds to it
  my_ok(thd, affected - skipped + replaced, insert_id, text);
}

}  // namespace

void correct_counts_of_load(THD* thd, std::uint64_t skipped, std::uint64_t replaced) {
  if (skipped + replaced != 0) Statement::of(thd).finally(std::bind_front(correct_answer, thd, skipped, replaced));
}

}  // namespace ndb::mariadb
