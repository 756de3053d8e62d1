// Any bytes as a data node's report about the fragments and buckets of a table.
#include "mgmt/sizes.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const meta::Catalog catalog = [] {
    meta::Table t;
    t.id = 1;
    t.name = "t";
    t.distribution.groups = {0, 1};
    t.distribution.map = meta::initial_map(2);
    meta::Catalog c;
    c.tables.put(std::move(t));
    return c;
  }();
  const std::string input(reinterpret_cast<const char*>(data), size);
  const meta::Distribution& d = catalog.table(1)->distribution;
  for (const char* beginning : {"", "fragment.1.0=primary rows=", "buckets.1.0=", "key.1.0="}) {
    const std::string report = beginning + input;
    std::map<TableId, mgmt::Replicas> replicas{{1, {}}};
    mgmt::read_replicas(report, 1, &replicas);
    mgmt::Sizes sizes{{1, mgmt::size_from_replicas(d, replicas[1])}};
    mgmt::read_buckets(report, catalog, &sizes);
    NDB_CHECK(sizes[1].fragments[0].buckets.size() <= limits::kBuckets);
    NDB_CHECK(sizes[1].by_group(d)[0].bytes >= 0);
  }
  return 0;
}
