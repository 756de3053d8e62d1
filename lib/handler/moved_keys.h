// Follows rows whose primary keys change, so that a key that was noted before the changes still finds its row, even if
// another row has taken that key since.
#pragma once
#include <string>
#include <unordered_map>

#include "store/row.h"

namespace ndb::handler {

class MovedKeys {
 public:
  explicit MovedKeys(const store::RowShape& shape) : shape_(shape) {}  // it must outlive this

  void note_move(Bytes from, Bytes to) {
    std::string original = shape_.identity(from);
    if (auto earlier = originals_.extract(original)) original = std::move(earlier.mapped());
    current_[original] = to;
    originals_[shape_.identity(to)] = std::move(original);
  }

  // The result lasts until the next move.
  Bytes current(Bytes original) const {
    const auto moved = current_.find(shape_.identity(original));
    return moved == current_.end() ? original : Bytes(moved->second);
  }

 private:
  const store::RowShape& shape_;
  std::unordered_map<std::string, std::string> current_;    // keys, by the original identity
  std::unordered_map<std::string, std::string> originals_;  // identities, by the current identity
};

}  // namespace ndb::handler
