// Operations on rows that are remnants. One that needs the whole image parks its branch until that has been read.
#include "base/probe.h"
#include "txn/commit/operation_input.h"
#include "txn/commit/operations.h"

namespace ndb::txn {

// done: *image is the whole image; it is valid until the next call.
Progress Operations::load(std::uint32_t id, store::RowRef row, std::uint64_t hash, Bytes* image, Error* error) {
  Branch& branch = branches_[id];
  pins_.clear();
  *image = branch.replica->rows.whole(row, hash, pins_, store::Demand::by_key);
  if (!image->empty()) return Progress::done;
  *error = pins_.failure();
  if (*error != Error::ok && !branch.moves_rows()) return Progress::failed;
  NDB_PROBE("disk.operation_waits");
  locks_.park(id);
  if (*error != Error::ok) return Progress::pending;  // a reorganisation would ask again at once
  read_ahead(branch);
  loading_.push_back({id, branch.wait_ticket, std::move(pins_)});
  return Progress::pending;
}

// Operations run in turn, so those that follow the pending one would otherwise read one row at a time.
void Operations::read_ahead(const Branch& branch) {
  constexpr std::uint16_t kAhead = 64;
  const store::Fragment& rows = branch.replica->rows;
  Bytes rest = branch.input.view().substr(branch.input_at), key, payload;
  wire::Operation op;
  for (std::uint16_t n = 0; n < std::min(branch.operations_left, kAhead) && next_operation(rest, &op, &key, &payload);
       n++) {
    const bool reads = op.kind <= wire::Op::read_exclusive || op.kind == wire::Op::update || context_.before_images;
    work::add(1);
    if (const store::RowRef row = n > 0 && reads ? rows.find(key, op.hash) : 0; row != 0)
      rows.whole(row, op.hash, pins_, store::Demand::by_key);
  }
}

void Operations::wake_loaded() {
  pins_.clear();
  loaded_.clear();
  work::add(loading_.size() / 16);
  std::erase_if(loading_, [&](Loading& l) {
    const bool waits = branches_.used(l.branch) && branches_[l.branch].wait_ticket == l.ticket;
    if (waits && l.pins.waiting()) return false;
    if (waits) locks_.wake(l.branch);
    if (waits) loaded_.push_back(std::move(l.pins));
    return true;
  });
}

bool Operations::waits_for_disk(std::uint32_t id) const {
  return std::ranges::count(loading_, id, &Loading::branch) != 0;
}

// `row`: 0 for a new one.
Error Operations::admit_cold(const Branch& branch, store::RowRef row, Bytes image) const {
  const store::Fragment& rows = branch.replica->rows;
  if (rows.cold()->stored_form(image).data() == image.data()) return Error::ok;
  const bool grows = row == 0 || !rows.row(row)->remnant() || image.size() > store::Fragment::bytes_of(*rows.row(row));
  return rows.cold()->log().admit(rows.cold()->placement().space, grows ? branch.changes.size() + image.size() : 0);
}

}  // namespace ndb::txn
