// ndb_reorganize CONNECTSTRING DATABASE TABLE: REORGANIZE PARTITION without an SQL server. See docs/MIGRATION.md.
#include <NdbApi.hpp>
#include <cstdio>

static int failed(const char* why) { return std::fprintf(stderr, "ndb_reorganize: %s\n", why) > 0; }

int main(int argc, char** argv) {
  if (argc != 4) return failed("expected a connect string, a database and a table");
  ndb_init();
  Ndb_cluster_connection connection(argv[1]);
  if (connection.connect(12, 5) != 0 || connection.wait_until_ready(30, 30) < 0) return failed("cannot connect");
  Ndb ndb(&connection, argv[2]);
  if (ndb.init() != 0) return failed(ndb.getNdbError().message);
  NdbDictionary::Dictionary& d = *ndb.getDictionary();
  const NdbDictionary::Table* before = d.getTable(argv[3]);
  if (before == nullptr) return failed(d.getNdbError().message);
  NdbDictionary::Table after(*before);
  after.setFragmentCount(0);  // the data nodes choose
  after.setFragmentData(nullptr, 0);
  if (d.beginSchemaTrans() || d.prepareHashMap(*before, after) || d.alterTable(*before, after) || d.endSchemaTrans())
    return failed(d.getNdbError().message);
}
