#include "earlier_log.h"

#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "log/stored.h"
#include "os/file_key.h"
#include "os/files.h"
#include "plan.h"

namespace ndb::mgmd {

namespace {

constexpr std::size_t kLogFileBytesMax = std::size_t{16} << 30;

std::string lock_name() { return os::kMetaFileName + std::string(os::kLockSuffix); }
std::string log_in(const std::string& directory) { return directory + "/" + os::kMetaFileName; }

}  // namespace

EarlierLog::EarlierLog(const std::string& directory)
    : directory_(directory), set_({directory, is_of_store}, lock_name()) {}

Failure EarlierLog::prepare(Fate fate) const {
  if (Failure f = set_.interrupted() ? set_.move() : Failure{}) return f;
  return os::FileKey::prepare(directory_, os::FileKey::has_password(), [&] {
    switch (fate) {
      case Fate::forget:
        return forget();
      case Fate::discard:
        return discard();
      case Fate::put_back:
        return put_back();
      case Fate::keep:
        break;
    }
    return Failure{};
  });
}

std::uint64_t EarlierLog::cluster_set_aside(log::Store& present) const {
  if (!os::exists(set_.path()) || log::look_at(present.load()).expected->started) return 0;
  if (os::exists(log_in(set_.path()) + ".key") != os::FileKey::has_password()) return 0;
  const auto state = os::read_log_file(log_in(set_.path()));
  if (!state) return 0;
  const log::Stored stored = log::look_at(*state);
  return stored.disagreement ? 0 : stored.cluster;
}

// A log that cannot be read replaces the set, too: the set may lack votes that it holds.
Failure EarlierLog::forget() const {
  if (!os::exists(log_in(directory_))) return discard();
  const auto state = os::read_log_file(log_in(directory_));
  return state && !log::look_at(*state).expected->started ? discard() : set_.move();
}

Failure EarlierLog::discard() const { return os::remove_contents({directory_, is_of_store}, lock_name()); }

// Copies, the main file last: after a crash the directory holds the whole log or none, and the set is intact.
Failure EarlierLog::put_back() const {
  if (Failure f = discard()) return f;
  for (const char* suffix : {".key", "-wal", ""}) {
    const std::string from = log_in(set_.path()) + suffix;
    if (!os::exists(from)) continue;
    const auto bytes = os::read_file(from, kLogFileBytesMax);
    if (Failure f = bytes ? os::write_file_atomically(log_in(directory_) + suffix, *bytes, 0600) : bytes.failure())
      return f;
  }
  return set_.remove();
}

}  // namespace ndb::mgmd
