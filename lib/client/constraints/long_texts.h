// What a plan (write_plan.h) must learn from the parts of long values: their heads for indexes on prefixes, and whether
// they are valid in a new character set. Like the plan, it is asked again and again until it has all rows it needs.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "store/charset.h"
#include "store/row.h"

namespace ndb::client {

class LongTexts {
 public:
  // The data of the parts `first` to `last` of a value. Nothing: they have to be read first.
  // It forgets them afterwards, so whoever asks twice may never be done.
  using Fetch = std::function<std::optional<std::string>(TableId side, std::uint64_t id, std::uint64_t first,
                                                         std::uint64_t last)>;
  explicit LongTexts(Fetch fetch) : fetch_(std::move(fetch)) {}

  // Each returns false while it waits for parts. The image belongs to `table`, and has its shape.
  Result<bool> add_heads(const meta::Table& table, const store::RowShape& shape, std::string* image);
  // Tests the columns that take fewer characters than in `former`.
  Result<bool> check(const meta::Table& former, const meta::Table& table, const store::RowShape& shape, Bytes image);
  // A whole value, without the parts that are missing. Null while it waits for parts.
  const std::string* whole(TableId side, Bytes reference);

 private:
  struct Progress {
    store::TextCheck text;
    std::uint64_t parts = 0;
    bool is_refused = false;
  };
  struct Text {
    std::string bytes;
    std::uint64_t parts = 0;
  };
  Fetch fetch_;
  std::map<std::uint64_t, Text> texts_;                                  // by the id of the value
  std::map<std::pair<std::uint64_t, meta::Charset>, Progress> checked_;  // by the id of the value
};

}  // namespace ndb::client
