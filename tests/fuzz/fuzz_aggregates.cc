// Aggregates: any bytes as a client's request and as a data node's groups, and any text as a SELECT.
// Input: a byte for the length of the aggregation, the aggregation, and the groups.
#include "../unit/store/store_tables.h"
#include "base/check.h"
#include "sql/select_parts.h"
#include "store/groups.h"
#include "wire/aggregation.h"

namespace {

using namespace ndb;

void read_results(const store::Groups& groups) {
  const store::Aggregation& asked = groups.aggregation();
  std::string scratch;
  for (std::size_t group = 0; group < groups.size(); group++) {
    for (std::size_t n = 0; n < asked.group_by.size(); n++) (void)groups.key(group, n);
    for (std::size_t n = 0; n < asked.aggregates.size(); n++) {
      const store::Accumulator& a = groups.aggregate(n);
      const store::Function f = asked.aggregates[n].function;
      if (a.count(group) == 0) continue;
      if (f == store::Function::min || f == store::Function::max) (void)a.extreme(group, &scratch);
      if ((f == store::Function::sum || f == store::Function::avg) && !a.sums_reals())
        (void)a.exact_sum(group).divided(a.count(group), 4).text(7);
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const store::RowShape shape = [] {
    meta::Table t = store::testing::every_table();
    t.columns.push_back(store::testing::column("wide", meta::Type::decimal, true, 0, 65, 30));
    t.columns.push_back(store::testing::column("collated", meta::Type::varchar, true, 40));
    t.columns.back().collation = meta::Collation::utf8mb4_general_ci;
    t.columns.back().characters = 10;
    return store::testing::shape_of(t);
  }();
  Bytes input(reinterpret_cast<const char*>(data), size), encoded;
  const std::vector<sql::Token> tokens = sql::tokens(input);
  (void)sql::select_parts(sql::Phrase(tokens));
  if (Bytes request = input; wire::take_aggregation(&request, &encoded))
    NDB_CHECK(request.size() + encoded.size() + 2 == size);

  Reader r(input);
  encoded = r.raw(r.u8());
  const auto aggregation = store::Aggregation::parse(encoded, shape);
  if (!aggregation) return 0;
  NDB_CHECK(aggregation->encoded() == encoded);
  store::Groups groups(shape, *aggregation), again(shape, *aggregation);
  if (!groups.merge(r.raw(r.left()))) return 0;
  Writer written;
  groups.write(written);
  NDB_CHECK(written.size() <= groups.bytes() && again.merge(written.view()) && again.size() == groups.size());
  groups.finish();
  read_results(groups);
  return 0;
}
