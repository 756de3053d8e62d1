// Rows as readers get them. A client may still know a dropped column by its old name, so no answer has its values.
// Clients compare the images of different reads, so all kinds of reads must agree.
#pragma once
#include <optional>

#include "store/projection.h"
#include "wire/messages.h"

namespace ndb::txn {

[[gnu::noinline]] inline void send_blanked_row(const store::RowShape& shape, const store::Projection* projection,
                                               Bytes image, Writer& to) {
  Writer room;
  image = shape.blanked(image, room);
  projection != nullptr ? projection->pack(image, to) : to.bytes32(image);
}

// Appends a u32 length and the row, which may be empty unless there is a projection.
inline void send_row(const store::RowShape& shape, const std::optional<store::Projection>& projection, Bytes image,
                     Writer& to) {
  if (shape.has_dropped()) [[unlikely]]
    return send_blanked_row(shape, projection ? &*projection : nullptr, image, to);
  projection ? projection->pack(image, to) : to.bytes32(image);
}

// Appends the result of a read by key that has found this row.
[[gnu::noinline]] inline void send_blanked_result(const store::RowShape& shape, Bytes image, Writer& to) {
  Writer room;
  image = shape.blanked(image, room);
  to.put(wire::OpResult{Error::ok, 0, static_cast<std::uint32_t>(image.size())});
  to.raw(image);
}

}  // namespace ndb::txn
