// Measures the rows of a backup before they are restored, as images and as data nodes will keep them.
#pragma once
#include "replay/restoration.h"
#include "store/row_packer.h"

namespace ndb::restore {

class RowMeter {
 public:
  // `t` is the owner, or its side table. REQUIRES: its definition is valid.
  RowMeter(const meta::Table& t, const meta::Table& owner, Restored* sums)
      : shape_(*store::RowShape::make(t)),
        packer_(shape_, store::RowPacker::Packs::worthwhile, store::compressed_columns(t, owner)),
        counts_rows_(t.purpose != meta::Purpose::side),
        sums_(sums) {}

  Failure operator()(Bytes image) const {
    if (counts_rows_) sums_->rows++;
    sums_->bytes += image.size();
    const bool is_packed = image.size() >= shape_.image_bytes_min() && packer_.may_pack(image);
    if (is_packed && shape_.valid_image(image)) sums_->saved_bytes += image.size() - packer_.pack(image).size();
    return {};
  }

 private:
  store::RowShape shape_;
  store::RowPacker packer_;
  bool counts_rows_;
  Restored* sums_;
};

}  // namespace ndb::restore
