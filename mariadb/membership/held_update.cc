#include "held_update.h"

#include "base/text.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr Time kHeldUpdateLook = 2 * kSecond;
constexpr std::size_t kHeldVersionBytesMax = 64;

}  // namespace

HeldUpdate& held_update() {
  static HeldUpdate instance;
  return instance;
}

void HeldUpdate::tend() {
  const Time now = os::monotonic_now();
  if (now < next_read_) return;
  next_read_ = now + kHeldUpdateLook;
  const auto text = os::read_file(fmt::format("{}/ha_ndb.held-update", opt_plugin_dir), kHeldVersionBytesMax);
  const std::lock_guard lock(mutex_);
  version_ = text ? trim(*text) : "";
}

std::string HeldUpdate::clause() const {
  const std::lock_guard lock(mutex_);
  if (version_.empty()) return {};
  return fmt::format("holds back the update to MariaDB {}; run ndb-mariadb-build to get a plugin for it", version_);
}

}  // namespace ndb::mariadb
