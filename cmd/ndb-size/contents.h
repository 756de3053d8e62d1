// What the rows of a table hold, as the server counts it.
#pragma once
#include <cstdint>
#include <vector>

#include "cluster_table.h"
#include "connector/session.h"

namespace ndb::sizing {

struct ColumnContents {
  std::int64_t values = 0;                       // that are not NULL
  std::int64_t bytes = 0;                        // of all values in the cluster; 0 in a column of a fixed size
  std::int64_t long_values = 0, long_bytes = 0;  // those of them that go into the side table
  std::int64_t saved_bytes = 0;                  // of `bytes`, in a COMPRESSED column
  std::int64_t bad_dates = 0;                    // that the engine would refuse
  std::int64_t rounded = 0;                      // values that a dump would change
  std::int64_t recoded = 0;                      // texts that a dump in utf8mb4 would change
  std::int64_t recomputed = 0;                   // generated values that differ in UTC
};

// A word counts once for each row that has it.
struct WordSample {
  std::int64_t rows = 0, words = 0;
  std::int64_t lists = 0, list_bytes = 0;  // that hold them (meta/word_table.h)
  std::int64_t run_bytes = 0;              // of the heads of runs (engine/postings.h), for all rows of the table
};

struct Contents {
  std::int64_t rows = 0;
  std::vector<ColumnContents> columns;  // by column of the cluster's definition
  std::vector<WordSample> samples;      // by its full-text indexes
};

// It scans the table once, and once more for each full-text index.
Contents read_contents(connector::Session& session, const ClusterTable& table);

}  // namespace ndb::sizing
