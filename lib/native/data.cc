#include "native/data.h"

namespace ndb::native {

namespace {
constexpr std::uint32_t kFragmentBegins = 2, kFragmentEnds = 3, kFiller = 8;
constexpr std::size_t kRowWordsMax = std::size_t{1} << 22;
}  // namespace

// Every fragment has a head, its rows, a zero, and an end with their number.
Failure each_row(const Backup& backup, const FileSet& files, const std::string& password, Fragments* found,
                 const TakeRow& take) {
  auto file = BackupFile::open(files.data, password);
  if (!file) return file.failure();
  auto header = read_header(**file);
  if (!header) return header.failure();
  if (header->kind != 3) return (*file)->damaged("it is no data file");
  while (true) {
    auto end = (*file)->at_end();
    if (!end) return end.failure();
    if (*end) return {};
    auto head = (*file)->read(8);
    if (!head) return head.failure();
    const std::uint32_t kind = big_endian(head->data()), words = big_endian(head->data() + 4);
    if (words < 2 || words > kRowWordsMax) return (*file)->damaged("a section has an impossible length");
    auto body = (*file)->read((std::size_t{words} - 2) * 4);
    if (!body) return body.failure();
    if (kind == kFiller) continue;
    if (kind != kFragmentBegins || body->size() < 8) return (*file)->damaged("a fragment begins without its head");
    const std::uint32_t id = big_endian(body->data()), fragment = big_endian(body->data() + 4);
    const auto table = backup.tables.find(id);
    (*found)[id].insert(fragment);
    std::uint64_t rows = 0;
    for (;; rows++) {
      auto length = (*file)->read(4);
      if (!length) return length.failure();
      const std::size_t n = big_endian(length->data());
      if (n == 0) break;
      if (n > kRowWordsMax) return (*file)->damaged("a row has an impossible length");
      auto row = (*file)->read(n * 4);
      if (!row) return row.failure();
      if (table == backup.tables.end()) continue;
      if (Failure failure = take(table->second, *row)) {
        return failure.error == Error::bad_row_image ? (*file)->damaged("a row does not fit its table") : failure;
      }
    }
    auto foot = (*file)->read(24);
    if (!foot) return foot.failure();
    if (big_endian(foot->data()) != kFragmentEnds || big_endian(foot->data() + 16) != rows)
      return (*file)->damaged("the end of a fragment does not name the number of its rows");
  }
}

}  // namespace ndb::native
