// Each way in which the C++ API writes and reads, without any option, for defaults.bats. The table has two INT columns.
//
//   ndb-api-client run|commit|batch TABLE ID          inserts a row
//   ndb-api-client move TABLE ROWS SECONDS            moves rows to other keys, and money between them
//   ndb-api-client scan|count|aggregate|own-scan TABLE TIMES      prints a sum or a count, so many times
#include <cstdio>
#include <string>
#include <vector>

#include "base/text.h"
#include "ndb.h"

namespace {

using ndb::Bytes;
using ndb::Failure;
using ndb::Result;
using ndb::client::Cluster;
using ndb::client::Table;
using ndb::client::Transaction;
using ndb::client::Value;

constexpr std::int64_t kBalance = 100;

std::vector<Value> row(std::int64_t id, std::int64_t n) { return {Value::of_int(id), Value::of_int(n)}; }

Failure insert(Cluster& cluster, const std::string& way, const Table& table, std::int64_t id) {
  if (way == "run") return cluster.run([&](Transaction& x) { return x.insert(table, row(id, 0)); });
  if (way == "commit") {
    Transaction x = cluster.begin();
    if (Failure failure = x.insert(table, row(id, 0))) return failure;
    return x.commit();
  }
  ndb::client::Batch batch = cluster.batch();
  batch.insert(table, row(id, 0));
  const std::vector<ndb::client::Batch::Failed> failed = batch.finish();
  return failed.empty() ? Failure{} : Failure{failed.front().error, {}};
}

// Each transaction replaces two rows by two with the opposite keys and the same sum.
Failure move_rows(Cluster& cluster, const Table& table, std::int64_t rows, std::int64_t seconds) {
  const ndb::Time end = cluster.now() + (seconds * ndb::kSecond);
  for (std::int64_t step = 0; cluster.now() < end; step++) {
    const std::int64_t sign = (step / (rows / 2)) % 2 == 0 ? 1 : -1;
    const std::int64_t first = sign * (1 + (2 * (step % (rows / 2))));
    const std::int64_t amount = 1 + (step % 97);
    const auto transfer = [&](Transaction& x) {
      (void)x.remove(table, {{Value::of_int(first)}});
      (void)x.remove(table, {{Value::of_int(first + sign)}});
      (void)x.insert(table, row(-first, kBalance - amount));
      (void)x.insert(table, row(-first - sign, kBalance + amount));
      return x.commit(false);  // it reports their failures
    };
    if (Failure failure = cluster.run(transfer)) return failure;
  }
  return {};
}

template <class Rows>
Result<std::int64_t> sum_of(Rows& rows, const Table& table) {
  std::int64_t sum = 0;
  Bytes image;
  for (;;) {
    const Result<bool> more = rows.next(&image);
    if (!more) return more.failure();
    if (!*more) return sum;
    sum += table.shape().get(image, 1).i;
  }
}

Result<std::int64_t> read_total(Cluster& cluster, const std::string& way, const Table& table) {
  if (way == "count") {
    const Result<std::uint64_t> rows = cluster.count(table);
    if (!rows) return rows.failure();
    return static_cast<std::int64_t>(*rows) * kBalance;
  }
  if (way == "aggregate") {
    const auto sums = ndb::client::aggregate(cluster, table, {.aggregates = {{ndb::client::Function::sum, 1}}});
    if (!sums) return sums.failure();
    return sums->sum(0, 0).to_int64().value_or(0);
  }
  if (way == "scan") {
    Result<ndb::client::Scan> scan = cluster.scan(table);
    if (!scan) return scan.failure();
    return sum_of(*scan, table);
  }
  Transaction x = cluster.begin();
  ndb::handler::Scan scan(cluster, x);
  if (Failure failure = scan.start(table)) return failure;
  return sum_of(scan, table);
}

Failure act(const std::vector<std::string>& words) {
  std::int64_t number = 0, seconds = 0;
  if (words.size() < 3 || !ndb::parse_number(words[2], &number)) return {ndb::Error::bad_definition, "see the source"};
  const auto cluster = ndb::admin::connect_cluster("");
  if (!cluster) return cluster.failure();
  const Result<Table> table = (*cluster)->table(words[1]);
  if (!table) return table.failure();
  const std::string& way = words[0];
  if (way == "run" || way == "commit" || way == "batch") return insert(**cluster, way, *table, number);
  if (words.size() > 3 && ndb::parse_number(words[3], &seconds)) return move_rows(**cluster, *table, number, seconds);
  for (; number > 0; number--) {
    const Result<std::int64_t> total = read_total(**cluster, way, *table);
    if (!total) return total.failure();
    (void)std::puts(std::to_string(*total).c_str());
  }
  return {};
}

}  // namespace

int main(int argc, char** argv) {
  const Failure failure = act({argv + 1, argv + argc});
  if (failure) (void)std::fputs((failure.sentence() + "\n").c_str(), stderr);
  return failure ? 1 : 0;
}
