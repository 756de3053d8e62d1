// Long values and AUTO_INCREMENT in the blocking API (store/long_value.h has the layout).
//
// Transactions and batches use this by themselves for values that do not fit their row. To stream a value:
//
//   SideTable side(cluster, table);
//   auto reference = side.write([&](std::string* piece) { ..; });        // until a piece is empty
//   x.insert(table, {{Value::of_int(7), Value::of_reference(*reference)}});
//   side.read(table.shape().get(image, 1), [&](Bytes piece) { ..; });
//
// Parts are written in transactions of their own, before the row; readers see the value when the row is committed. The
// next writer removes values that no row has taken within an hour.
#pragma once
#include "client/cluster.h"

namespace ndb::store {
struct LongValue;
}

namespace ndb::client {

class Numbers;

class SideTable {
 public:
  SideTable(Cluster& cluster, const Table& table) : cluster_(cluster), table_(table) {}  // both must outlive this

  // Returns a reference for one column of one row.
  Result<std::string> write(const std::function<Failure(std::string* piece)>& next,
                            std::uint64_t bytes_max = limits::kLongValueBytesMax);
  Result<std::string> write(Bytes value);
  // Any TEXT or BLOB value, in pieces. row_changed: another transaction has replaced it meanwhile.
  Failure read(const Value& value, const std::function<void(Bytes piece)>& take);
  Failure read(const Value& value, const std::function<void(Bytes piece)>& take, Snapshot& snapshot);
  Result<bool> has_values();          // outside their rows
  Failure discard(std::uint64_t id);  // unless a row has taken the value

  // RowShape::encode(), but values move out of the row, the longest first, until it fits. *written gets their ids.
  // Those that the image `same` has already are not written again. `numbers`: a null becomes the next AUTO_INCREMENT
  // number.
  Failure encode(Values row, bool numbers, Writer& image, std::vector<std::uint64_t>* written, Bytes same = {});
  Failure encode_patch(Changes changes, Writer& patch, std::vector<std::uint64_t>* written);
  // Whether encode() will give this row a new key. Another client may have chosen the same one itself, so such a row
  // must be inserted, and never written over another.
  bool numbers_key(Values row) const;
  SideTable without_numbers() const;  // its encode() leaves the AUTO_INCREMENT column and its counter alone
  // For a front end that numbers rows itself. All three REQUIRE an AUTO_INCREMENT column.
  Result<std::uint64_t> next_number();
  Result<std::uint64_t> peek_number();        // the one that next_number() would return, unless another client is first
  Failure note_number(const Value& given);    // that a row has: this client hands out none up to it
  void give_up_numbers();                     // those of this client's block
  Failure raise_counter(std::uint64_t next);  // of the AUTO_INCREMENT column, if there is one
  Failure recount(std::uint16_t column);      // raises it beyond the rows, for a column that becomes AUTO_INCREMENT

 private:
  // Gives the image of each part with these keys, empty if there is none.
  using FetchParts = std::function<Result<std::vector<std::string>>(const std::vector<std::string>& keys)>;
  Failure read_parts(const Value& v, const std::function<void(Bytes)>& take, const FetchParts& fetch);
  Failure encode_complete(Values row, bool numbers, Writer& image, std::vector<std::uint64_t>* written, Bytes same);
  Failure encode_complete(Changes changes, Writer& patch, std::vector<std::uint64_t>* written);
  std::string side_row(std::uint64_t value, std::uint64_t part, Bytes data) const;
  Failure run(const std::function<Failure(Transaction&)>& work);
  std::uint64_t new_id(std::uint64_t* now_ms);
  Failure append(store::LongValue* value, Bytes claim, Bytes parts, bool last);
  void sweep(std::uint64_t now_ms);
  Failure check_text(const meta::Column& column, const Value& value);
  Numbers own_numbers() const;

  Cluster& cluster_;
  const Table& table_;
  bool fills_numbers_ = true;
};

}  // namespace ndb::client
