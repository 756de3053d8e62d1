#include "sim/index_checks.h"

namespace ndb::sim {

std::string broken_index(const store::Fragment& rows) {
  if (!rows.ordered().complete()) return "an ordered index is not complete in the quiet";
  std::string wrong;
  rows.ordered().each_complete([&](const store::Tree& tree) {
    std::vector<store::RowRef> found;
    tree.range({"", false}, {"", true}, false, SIZE_MAX, found);
    std::erase_if(found, [&](store::RowRef row) { return rows.row(row)->removed(); });
    if (found.size() != rows.rows()) wrong = "an ordered index has another number of rows than the replica";
    std::string last;
    for (const store::RowRef row : found) {
      store::SortBuffer buffer;
      const Bytes key = tree.order().sort_key(rows.in_memory(row), buffer);
      if (key <= last) wrong = "an ordered index is not in order";
      last = key;
    }
  });
  return wrong;
}

}  // namespace ndb::sim
