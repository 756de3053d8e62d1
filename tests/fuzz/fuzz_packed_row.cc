// A packed row of a checkpoint, and a list of words. What unpacks to a valid image packs and unpacks to the same.
#include <vector>

#include "engine/postings.h"
#include "store/row_packer.h"

using namespace ndb;
using namespace ndb::store;

namespace {

RowShape make_shape() {
  meta::Table t;
  t.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false},
               {.name = "a", .type = meta::Type::bigint},
               {.name = "b", .type = meta::Type::blob},
               {.name = "c", .type = meta::Type::varbinary, .length = 300, .nullable = false},
               {.name = "added", .type = meta::Type::blob}};
  t.primary_key = {0};
  t.added = 1;
  return *RowShape::make(t);
}

void try_as_packed_row(Bytes input) {
  static const RowShape shape = make_shape();
  static const RowPacker packer(shape, RowPacker::Packs::half, ColumnSet().set(2).set(4));
  std::vector<char> room(RowPacker::image_bytes(input)), again(room.size());
  const Bytes image = packer.unpack(input, room.data());
  if (!shape.valid_image(image)) return;
  const Bytes packed = packer.pack(image);
  NDB_CHECK(packed.data() == image.data() || packer.unpack(packed, again.data()) == image);
}

void try_as_word_list(Bytes input) {
  static Memory memory(64U << 20);
  static Slab slab(memory);
  Postings postings(slab);
  postings.add(input, 7);
  Reader words(input);
  std::vector<std::uint32_t> hashes;
  for (ListedWord word; next_word(words, &word);)
    NDB_CHECK(postings.find({word.key}, 0, 9, &hashes) && hashes.size() == 1);
  postings.remove(input, 7);
  NDB_CHECK(postings.bytes() == 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  if (size < 2 || size > limits::kRowBytesMax) return 0;
  try_as_packed_row(input);
  try_as_word_list(input);
  return 0;
}
