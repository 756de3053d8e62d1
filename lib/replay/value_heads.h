// The heads (store/long_value.h) that the rows of a backup lack, because their table has since got a prefix index.
// The client would add them while it writes. A restore needs them earlier, to compare the table with what it has sent.
//
// Memory: the heads. Rows that lack none cost nothing; otherwise the table and its parts are read once more.
#pragma once
#include <map>
#include <span>
#include <string>

#include "feed/backup_reader.h"
#include "store/row_converter.h"
#include "store/spilled_row.h"

namespace ndb::restore {

class ValueHeads {
 public:
  // `converter` leads from the backup's table to `target`. All must outlive this object.
  ValueHeads(feed::BackupReader& reader, TableId table, const meta::Table& target,
             const store::RowConverter& converter);
  Failure read();  // before add()

  // To a row of the target. `spilled`: the parts of those of its values that the backup has in the row itself.
  Failure add(Writer& image, std::span<const store::SpilledRow::Part> spilled = {}) const;

 private:
  struct Indexed {
    std::uint16_t column = 0;  // of the target
    std::uint32_t length = 0;  // of its heads
  };
  bool lacks_head(const Indexed& indexed, const store::Value& value) const;
  void note_lacking(Bytes stored);
  void take_part(Bytes part);
  Result<std::string> headed(std::size_t place, Bytes reference,
                             std::span<const store::SpilledRow::Part> spilled) const;

  feed::BackupReader& reader_;
  const meta::Table &source_, &target_;
  const store::RowConverter& converter_;
  const store::RowShape side_;
  std::vector<Indexed> indexed_;
  // By the id of the value and the place in indexed_: the reference with its head, or why it can have none.
  std::map<std::pair<std::uint64_t, std::size_t>, Result<std::string>> references_;
};

}  // namespace ndb::restore
