#include "os/users.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/nsfs.h>
#include <pwd.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "base/text.h"
#include "os/files.h"
#include "wire/access.h"

namespace ndb::os {
namespace {

// An entry of the user database, with the memory that its strings lie in.
template <class Fields>
class NssEntry {
 public:
  // `look_up`: getpwuid_r or getgrnam_r.
  template <class LookUp, class Key>
  NssEntry(LookUp look_up, Key key) {
    constexpr std::size_t kBytesMin = std::size_t{1} << 10;
    constexpr std::size_t kBytesMax = std::size_t{64} << 20;
    for (std::size_t bytes = kBytesMin; bytes <= kBytesMax; bytes *= 4) {
      strings_.resize(bytes);
      if (look_up(key, &fields_, strings_.data(), bytes, &found_) != ERANGE) break;
    }
  }
  NssEntry(const NssEntry&) = delete;
  NssEntry& operator=(const NssEntry&) = delete;
  ~NssEntry() = default;

  const Fields* get() const { return found_; }  // null: there is none

 private:
  Fields fields_{};
  Fields* found_ = nullptr;
  std::vector<char> strings_;
};

bool is_in_server_group(const passwd& account) {
  const NssEntry<group> entry(::getgrnam_r, kServerGroup);
  const group* wanted = entry.get();
  if (wanted == nullptr) return false;
  for (char* const* member = wanted->gr_mem; *member != nullptr; member++) {
    if (std::string_view(*member) == account.pw_name) return true;
  }
  // A directory service may list no members. This call asks every service, so it comes last.
  constexpr int kGroupsMax = 65'537;
  std::vector<gid_t> groups(kGroupsMax);
  int count = kGroupsMax;
  if (::getgrouplist(account.pw_name, account.pw_gid, groups.data(), &count) < 0) return false;
  groups.resize(static_cast<std::size_t>(count));
  return std::ranges::count(groups, wanted->gr_gid) > 0;
}

// The kernel gives one number to all users that a namespace does not map. It may also be that of an admitted user.
bool may_be_unmapped(uid_t user) {
  static const std::int64_t overflow = [] {
    constexpr std::int64_t kUsual = 65'534;
    const Result<std::string> text = read_file("/proc/sys/kernel/overflowuid");
    std::int64_t number = 0;
    return text && parse_number(trim(*text), &number) ? number : kUsual;
  }();
  return user == overflow && are_users_hidden();
}

}  // namespace

bool is_own_user_or_root(uid_t user) {
  if (may_be_unmapped(user)) return false;
  return user == 0 || user == ::geteuid();
}

std::string refusal_of_user(std::optional<uid_t> user) {
  const std::string rule =
      fmt::format("without certificates, a server admits only its own user, root and the group '{}'", kServerGroup);
  if (!user) {
    return fmt::format("{}: {}, and this one cannot tell who calls; see ndb-cert(1)", wire::kAccessDenied, rule);
  }
  if (may_be_unmapped(*user)) {
    return fmt::format("{}: {}, and this one's user namespace hides who calls; restart it without PrivateUsers",
                       wire::kAccessDenied, rule);
  }
  if (is_own_user_or_root(*user)) return {};
  const NssEntry<passwd> entry(::getpwuid_r, *user);
  const passwd* account = entry.get();
  if (account != nullptr && is_in_server_group(*account)) return {};
  const std::string name = account != nullptr ? std::string(account->pw_name) : std::to_string(*user);
  return fmt::format("{} for user '{}': {}; use sudo, or add the user to the group {}", wire::kAccessDenied, name, rule,
                     kServerGroup);
}

// The kernel refuses to name the owner of the network namespace if that lies above this process's user namespace.
bool are_users_hidden() {
  const Fd network(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!network) return true;
  const Fd owner(::ioctl(network.get(), NS_GET_USERNS));
  return !owner;
}

bool runs_in_server_group() {
  const NssEntry<group> entry(::getgrnam_r, kServerGroup);
  return entry.get() != nullptr && entry.get()->gr_gid == ::getegid();
}

}  // namespace ndb::os
