// Puts the tables of a native backup into a cluster, whatever its number of nodes.
//
// The files are read twice: first for parts of long values and to see that none is missing, then row by row. The log
// is read in between, so each row is written once, as it was at the end of the backup (or at its beginning). A row that
// exists already with the same values is fine: an interrupted restore goes on when it is repeated.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "load/row_builder.h"
#include "native/changes.h"
#include "native/data.h"
#include "replay/native_definitions.h"
#include "replay/restoration.h"

namespace ndb::restore {

class Restorer final : public Restoration {
 public:
  Restorer(admin::Client& tool, native::Backup backup, Options options);
  Failure run() override;

 private:
  using TakeRow = std::function<Failure(const native::Table&, const native::StoredRow&)>;
  Failure find_losses(client::Cluster& cluster, const std::set<std::uint32_t>& missing) override;
  Failure each_value(std::uint32_t table, std::uint16_t column, const TakeValue& take) override;
  Failure each_row(const std::set<std::uint32_t>& tables, const TakeRow& take);
  // A value's parts, by the name of its row and its column.
  using Parts = std::map<std::pair<std::string, std::uint32_t>, std::map<std::uint32_t, std::string>>;

  Failure choose_tables();
  Failure define_tables();
  Failure survey();
  Failure take_part(const native::Table& parts, const native::StoredRow& row);
  void take_counter(const native::StoredRow& row);
  Failure raise_counters();
  Failure write_rows();
  Failure begin_table(const native::Table& t);
  Failure end_table();
  Failure put(const native::Table& t, const native::StoredRow& row);
  std::string value_text(const native::Table& t, const native::StoredRow& row, std::size_t column,
                         loading::TextField* f);
  std::string long_value(const native::Table& t, const native::StoredRow& row, std::size_t column, std::string* out);

  native::Backup backup_;
  NativeDefinitions definitions_{backup_};
  native::Changes changes_;
  native::Fragments fragments_;                      // that were found
  std::map<std::uint32_t, Parts> parts_;             // by table
  std::map<std::uint32_t, std::uint64_t> counters_;  // of AUTO_INCREMENT, by table
  // The table that is being written:
  std::uint32_t open_ = 0;
  loading::RowBuilder builder_;
  std::vector<std::string> texts_;
  loading::Record record_;
  std::vector<std::size_t> columns_;  // the backup's, of its fields
};

}  // namespace ndb::restore
