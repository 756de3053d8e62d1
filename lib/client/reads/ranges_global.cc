// A range within one value of a global index first asks the directory which fragments hold its rows (directory.h).
#include <utility>

#include "base/probe.h"
#include "client/constraints/directory.h"
#include "client/reads/scans.h"
#include "wire/lookup.h"

namespace ndb::client {

// 0: the directory cannot help.
CallId Scans::ask_directory(const Scan& s) {
  const TableId table = s.ordering->directory;
  if (table == 0 || !s.options.uses_directory || !s.options.range || s.cursors.size() < 2 || !s.routing->knows(table))
    return 0;
  const std::string key = directory_key(s.ordering->order, s.options.range->first, s.options.range->last);
  if (key.empty()) return 0;
  wire::LookupRequest q{};
  q.table = table;
  q.fragment = s.routing->read_places(table)[bucket_of_directory_key(key)];
  q.keys = 1;
  q.view = s.routing->view(table);
  q.index = s.routing->catalog().table(table)->ordered.front().id;
  if (s.options.snapshot != 0) q.flags = wire::kLookupInSnapshot;
  const Route route = s.moment != nullptr ? s.moment->route(*context_.catalog, table, q.fragment)
                                          : s.routing->fragment(table, q.fragment);
  if (route.node == 0) return 0;
  Writer w;
  w.put(q);
  w.bytes16(key);
  put_snapshot(s, w);
  context_.counts.scan_waits++;
  return calls_.start({route.node, route.worker, wire::Type::lookup, std::string(w.view()), kLookupPatience});
}

// False: the directory has not answered yet.
bool Scans::locate(Scan& s) {
  if (s.located_by == nullptr) {
    s.located_by = s.ordering;
    s.directory_call = ask_directory(s);
    if (s.directory_call != 0) locating_.push_back(s.handle);
  }
  if (s.directory_call == 0) return true;
  if (!calls_.answered(s.directory_call)) return false;
  const Result<std::string> answer = calls_.take(s.directory_call);
  stop_locating(s);
  if (!answer) context_.refresh();
  Reader r(answer ? Bytes(*answer) : Bytes());
  if (const Bytes rows = r.bytes32(); r.done()) s.buckets = buckets_in(s.located_by->directory_shape, rows);
  if (!s.buckets) {
    NDB_PROBE("client.directory_has_no_answer");
    return true;
  }
  NDB_PROBE("client.directory_names_fragments");
  restart_range(s);
  return true;
}

void Scans::stop_locating(Scan& s) {
  calls_.cancel(std::exchange(s.directory_call, 0));
  std::erase(locating_, s.handle);
}

void Scans::wake_located() {
  for (const ScanHandle h : locating_) {
    if (calls_.answered(scans_[h]->directory_call)) scans_ready_.push_back(h);
  }
}

}  // namespace ndb::client
