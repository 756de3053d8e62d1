// Scans that name their columns, against real nodes.
#include "blocking_client.h"
#include "client/reads/index_range.h"
#include "client/reads/snapshot.h"
#include "store/filter.h"

using namespace ndb;
using namespace ndb::simtest;

namespace named_columns {

TEST_CASE_METHOD(TwoApplications, "data nodes send only the columns that a scan names, and filter by all") {
  REQUIRE(
      a("CREATE TABLE t (id INT PRIMARY KEY, pad BINARY(40), n INT, word VARCHAR(9), story VARCHAR(200), INDEX (n))") ==
      "");
  REQUIRE(a("WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 300) "
            "INSERT INTO t SELECT i, 'x', -i, 'w' || i, iif(i % 3, 'long', 'short') FROM s") == "");
  const client::Table t = *a.cluster->table("t");
  client::ScanOptions options{.batch_rows = 7, .columns = {3}};
  options.filter = store::FilterWriter().compare(4, store::Compare::eq, store::Value::of_bytes("short")).view();
  const bool in_order = GENERATE(false, true), of_snapshot = GENERATE(false, true);
  if (in_order) client::set_range(*t.orders()[0], {}, {}, {}, &options.range.emplace());
  Result<client::Snapshot> snapshot = a.cluster->snapshot();
  REQUIRE(snapshot);
  Result<client::Scan> scan = of_snapshot ? snapshot->scan(t, options) : a.cluster->scan(t, options);
  REQUIRE(scan);
  std::vector<std::int64_t> ids;
  for (Bytes row; *scan->next(&row);) {
    const std::int64_t id = ids.emplace_back(t.shape().get(row, 0).i);
    CHECK(t.shape().get(row, 3).bytes == "w" + std::to_string(id));
    CHECK(t.shape().get(row, 4).bytes.empty());
    CHECK(t.shape().stored(row, 1) == std::string(40, '\0'));
    if (in_order) CHECK(t.shape().get(row, 2).i == -id);
  }
  CHECK(ids.size() == 100);
  if (in_order) CHECK(std::ranges::is_sorted(ids, std::greater()));
}

}  // namespace named_columns
