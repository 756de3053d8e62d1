#include "engine/row_forms.h"

#include <array>

namespace ndb::store {
namespace {

// Room for the last two images.
class UnpackedImages {
 public:
  Bytes add(const RowPacker& packer, const Row& row, const ColumnSet& left_out) {
    NDB_CHECK(row.packed());
    Writer& room = rooms_[turn_ ^= 1];
    room.clear();
    const Bytes image = packer.unpack(row.view(), room.extend(RowPacker::image_bytes(row.view())), left_out);
    NDB_CHECK(!image.empty());
    return image;
  }

 private:
  std::array<Writer, 2> rooms_;
  std::size_t turn_ = 0;
};

}  // namespace

[[gnu::noinline]] Bytes RowForms::unpacked(const Row& row) const {
  thread_local UnpackedImages images;
  return images.add(*packer, row, {});
}

[[gnu::noinline]] Bytes RowForms::hollow(const Row& row) const {
  thread_local UnpackedImages images;
  return row.remnant() ? cold->hollow(row) : images.add(*packer, row, packer->compressed());
}

}  // namespace ndb::store
