// Scans and ranges that aggregate (ScanOptions::groups). Each answer has the groups of the rows between two positions
// of one fragment, and is merged when the position advances; a data node keeps no groups between its answers.
//
// Rows cannot be taken out of a group again. So the scan begins anew wherever another one would have to recognise the
// rows that it has returned: when rows move to other fragments, and when a range loses a cursor.
#include "base/probe.h"
#include "client/reads/scans.h"
#include "store/groups.h"
#include "wire/aggregation.h"

namespace ndb::client {

void Scans::put_aggregation(const Scan& s, Writer& w) {
  if (s.options.groups) wire::put_aggregation(w, s.options.groups->aggregation().encoded());
}

// `scanned`: the rows that this answer has examined; they are in Scan::scanned already.
void Scans::merge_groups(Scan& s, Bytes groups, std::uint32_t scanned) {
  constexpr std::uint64_t kRowsUninterrupted = 1 << 19;
  if (!s.options.groups->merge(groups)) return scan_failed(s, Error::bad_message);
  if (s.options.groups->too_large()) return scan_failed(s, Error::too_many_groups);
  // An owner that asks for batches of a size also sets their pace.
  const bool wakes_owner = s.options.batch_rows != 0 || s.scanned % kRowsUninterrupted < scanned;
  if (wakes_owner) keep_batch(s, Bytes("\0\0\0\0", sizeof(std::uint32_t)), 1);
  scans_ready_.push_back(s.handle);
}

void Scans::restart_groups(Scan& s) {
  constexpr unsigned kStartsMax = 16;
  if (!s.options.groups || s.options.groups->size() == 0) return;
  NDB_PROBE("client.aggregation_restarts");
  s.options.groups->clear();
  if (++s.restarts > kStartsMax) scan_failed(s, Error::scan_interrupted);
}

}  // namespace ndb::client
