#include "index_flushes.h"

#include "discovery.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr Time kFlushPatience = 300 * kMillisecond;

enum class OldShare : std::uint8_t { gone, was_flushed, open };

// The woken statements open the table again.
OldShare release_waiters(THD* thd, const TableName& table, std::string_view version) {
  TDC_element* cached = tdc_lock_share(thd, table.database.c_str(), table.table.c_str());
  if (cached == nullptr) return OldShare::gone;
  if (cached == MY_ERRPTR) return OldShare::was_flushed;  // NOLINT(performance-no-int-to-ptr): out of memory
  SCOPE_EXIT([cached] { tdc_unlock_share(cached); });
  const LEX_CUSTRING& own = cached->share->tabledef_version;
  if (view_of(own.str, own.length) != version) return OldShare::gone;
  if (!cached->flushed) return OldShare::open;
  Wait_for_flush_list::Iterator waiters(cached->m_flush_tickets);
  while (Wait_for_flush* waiter = waiters++) {
    cached->flushed = false;
    waiter->get_ctx()->m_wait.set_status(MDL_wait::GRANTED);
  }
  return OldShare::was_flushed;
}

}  // namespace

IndexFlushes& index_flushes() {
  static IndexFlushes instance;
  return instance;
}

void IndexFlushes::note(const TableName& table, const std::string& old_version) {
  const std::lock_guard lock(mutex_);
  by_version_.try_emplace(old_version, Flush{table, os::monotonic_now() + kFlushPatience});
}

bool IndexFlushes::keeps_stalling(const std::string& old_version) {
  const std::lock_guard lock(mutex_);
  const auto flush = by_version_.find(old_version);
  return flush != by_version_.end() && flush->second.stalls > 1;
}

void IndexFlushes::tend(THD* thd) {
  const std::lock_guard lock(mutex_);
  const Time now = os::monotonic_now();
  for (auto& [version, flush] : by_version_) {
    if (now < flush.due) continue;
    const OldShare share = release_waiters(thd, flush.table, version);
    if (share == OldShare::open) forget_share(thd, flush.table);
    if (share == OldShare::was_flushed) flush.stalls++;
    flush.due = share == OldShare::gone ? kNever : now + kFlushPatience;
  }
  std::erase_if(by_version_, [](const auto& entry) { return entry.second.due == kNever; });
}

}  // namespace ndb::mariadb
