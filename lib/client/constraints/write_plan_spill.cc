// Rows that a cascade or a rebuild would make too long. The plan moves their values into parts in the present table,
// so the two versions of a rebuilt row share these like any other long value.
#include <algorithm>

#include "client/constraints/write_plan.h"
#include "store/spilled_row.h"

namespace ndb::client {

bool WritePlan::outgrows(const TableRules& t, Bytes image) {
  if (t.table.alteration.phase < meta::Phase::doubling || !t.table.has_long_values()) return false;
  return t.derive_next(image, false, texts_).error() == Error::row_too_large;
}

// False: it waits to learn whether the ids are free.
Result<bool> WritePlan::spill(const TableRules& t, std::string* image) {
  const auto name_of = [&](const store::SpilledRow::Part& part) {
    return RowName::of(t.table.side, rules_->of(t.table.side).shape, part.key);
  };
  for (std::uint64_t attempt = 0;; attempt++) {  // each needs a read
    Result<store::SpilledRow> spilled = store::spill(t.shape, *image, attempt);
    if (!spilled) return spilled.failure();
    bool is_free = true;
    for (const auto& part : spilled->parts) {
      const Read* found = read(name_of(part), wire::Op::read_exclusive);
      if (found == nullptr) return false;
      is_free = is_free && found->image.empty();
    }
    if (!is_free) continue;
    for (auto& part : spilled->parts) spilled_[name_of(part)] = std::move(part.image);
    *image = std::move(spilled->image);
    return true;
  }
}

// A replay must keep its rows as they are, because later changes name their parts.
Result<bool> WritePlan::fit_long_values(Row& r) {
  const TableRules& t = *r.rules;
  if (t.table.side == 0) return true;
  if (intent_ != Intent::replay && outgrows(t, r.now)) {
    Result<bool> done = spill(t, &r.now);
    if (!done || !*done) return done;
  }
  return texts_.add_heads(t.table, t.shape, &r.now);
}

// For a pass. The row needs an exclusive lock, which only a request for a single row waits for.
Failure WritePlan::fill_outgrown(const RowName& name) {
  if (requested_.size() > 1) {
    findings_.locked.push_back(name.key);
    return {};
  }
  if (!load(name)) return {};
  Row& r = row(name);
  const Result<bool> ready = fit_long_values(r);
  Failure failure = ready && *ready ? inspect(name, r.now) : ready.failure();
  if (failure || !wanted_.empty()) {
    spilled_.clear();
    return failure;
  }
  add(wire::Op::replace, name, r.now);
  differ(r.rules->derive(r.before), r.rules->derive(r.now));
  return {};
}

}  // namespace ndb::client
