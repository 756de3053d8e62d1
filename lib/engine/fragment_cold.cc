// What a fragment does for rows that are in the value log (cold_rows.h).
#include <cstring>

#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"
#include "engine/fragment.h"

namespace ndb::store {

void Fragment::place(ValueLog& log, FragmentRef ref, const Placement& placement) {
  if (cold_ == nullptr) cold_ = std::make_unique<ColdRows>(log, ref);
  cold_->place(shape_, placement, rows_ != 0);
  forms_.cold = cold_.get();
  has_extras_ = true;
  ordered_.set_forms(forms_);
}

// ---- reading

Bytes Fragment::whole(RowRef ref, Pins& pins, Demand demand) const {
  const Row& r = *row(ref);
  return r.remnant() ? whole(ref, hash_of(ref), pins, demand) : image(ref);
}

Bytes Fragment::whole(RowRef ref, std::uint64_t hash, Pins& pins, Demand demand) const {
  const Row& r = *row(ref);
  return r.remnant() ? cold_->log().fetch(Locator::in(r.view()), cold_->name_of(hash), pins, demand) : image(ref);
}

bool Fragment::pin(const std::vector<RowRef>& rows, Pins* pins) const {
  if (cold_ == nullptr) return true;
  if (pins->failure() != Error::ok) pins->clear();  // a lost row is tried again when nobody has it pinned
  Pins fresh;
  bool all = true;
  for (const RowRef ref : rows) {
    if (row(ref)->remnant() && whole(ref, fresh, Demand::in_bulk).empty()) all = false;
  }
  *pins = std::move(fresh);
  return all;
}

RowRef Fragment::find_remnant(std::uint32_t hash, std::uint32_t segment, std::uint32_t offset) const {
  return index_.find(hash, [&](RowRef ref) {
    if (!row(ref)->remnant()) return false;
    const Locator at = Locator::in(row(ref)->view());
    return at.segment == segment && at.offset == offset;
  });
}

RowRef Fragment::find_image(std::uint32_t hash, std::uint64_t image_hash) const {
  return index_.find(hash, [&](RowRef ref) { return sum_of(*row(ref)) == image_hash; });
}

// ---- changing

Error Fragment::put_remnant(Bytes remnant, std::uint8_t layout, const Locator& at, Bytes hollow, Sequence sequence) {
  KeyBuffer buffer;
  const Bytes key = shape_.key_of(hollow, buffer);
  const std::uint64_t hash = shape_.hash(key);
  if (find(key, hash) != 0) return Error::row_exists;
  const RowRef ref = new_row(hash, remnant, sequence, 0);
  if (ref == 0) return Error::memory_full;
  cold_->mark(*row(ref), at, layout);
  cold_->log().adopt(at);
  enter(ref, hash);
  return Error::ok;
}

void Fragment::rewrite(RowRef ref, const RowName& name, Bytes image) {
  Row& r = *row(ref);
  ValueLog& log = cold_->log();
  const Locator old = Locator::in(r.view());
  const Locator at = log.append(log.segments()[old.segment].space, name, image, old.hash);
  at.put(r.image(), r.bytes);
  log.replace(old, at, name, image);
}

Fragment::Settled Fragment::settle(RowRef ref, Pins& pins, bool may_grow) {
  const Row& r = *row(ref);
  work::add(1);
  const bool stranded = r.remnant() && cold_->log().segments()[Locator::in(r.view()).segment].cleaned;
  const bool settled = r.remnant() ? cold_->is_settled(r) : !stored_form(image(ref)).is_remnant;
  if (settled && !stranded) return Settled::yes;
  const std::uint64_t hash = hash_of(ref);
  if (r.remnant() && !stranded && cold_->lies_in_place(r)) {
    const Locator at = Locator::in(r.view());
    return r.lock == 0 && restore_as(ref, hash, {cold_->pack(in_memory(ref))}, {}, &at) ? Settled::yes : Settled::later;
  }
  const Bytes image = whole(ref, hash, pins, Demand::in_bulk);
  if (image.empty()) return Settled::reading;
  if (settled) return rewrite(ref, cold_->name_of(hash), image), Settled::yes;
  const Stored stored = stored_form(image);
  const bool is_remnant = stored.is_remnant;
  const SpaceId space = cold_->placement().space;
  const bool same_space = r.remnant() && cold_->log().segments()[Locator::in(r.view()).segment].space == space;
  if (r.lock != 0 || (!may_grow && grows(ref, stored.bytes.size())) ||
      (is_remnant && cold_->log().admit(space, same_space ? 0 : image.size()) != Error::ok)) {
    return Settled::later;
  }
  return restore_as(ref, hash, stored, is_remnant ? image : Bytes{}, nullptr) ? Settled::yes : Settled::later;
}

// Stores the same row in another form, so neither sums nor readers notice. `form` is a remnant if there is an image
// to append for it, or a locator to keep.
bool Fragment::restore_as(RowRef ref, std::uint64_t hash, const Stored& form, Bytes appended, const Locator* kept) {
  const Bytes stored = form.bytes;
  const RowRef to = slab_.allocate(sizeof(Row) + stored.size());
  if (to == 0) return false;
  NDB_PROBE("disk.row_changes_its_place");
  work::add(4 + stored.size() / 256);
  const Row& old = *row(ref);
  Row& fresh = *row(to);
  fresh = Row{old.sequence, 0, static_cast<std::uint16_t>(stored.size()), 0};
  std::memcpy(fresh.image(), stored.data(), stored.size());
  mark_whole(fresh, form.is_packed);
  if (kept != nullptr) cold_->mark(fresh, *kept);
  if (!appended.empty()) cold_->mark(fresh, cold_->append(hash, appended));
  NDB_CHECK(index_.replace(meta::index_hash(hash), ref, to));
  if (!ordered_.empty()) ordered_.move(ref, to, hash, 0);
  kept != nullptr ? cold_->unmark(old) : release_form(old);
  row_bytes_ += slab_.slot_bytes(to);
  row_bytes_ -= slab_.slot_bytes(ref);
  slab_.free(ref);
  return true;
}

}  // namespace ndb::store
