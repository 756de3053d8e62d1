#include "os/memory_limit.h"

#include <algorithm>

#include "base/text.h"
#include "os/files.h"

namespace ndb::os {
namespace {

constexpr std::size_t kSystemFileBytesMax = std::size_t{16} << 20;  // mountinfo of a host with many containers
constexpr std::uint64_t kNoLimit = std::uint64_t{1} << 62;

struct MemoryLimits {
  std::uint64_t memory = kNoLimit, swap = kNoLimit, both = kNoLimit;
};

std::string system_file(const std::string& path) {
  auto text = read_file(path, kSystemFileBytesMax);
  return text ? std::move(*text) : std::string();
}

// Anything but a number, such as "max", is no limit.
void lower_limit(std::uint64_t* limit, std::string_view text, std::uint64_t unit = 1) {
  std::int64_t n = 0;
  if (!parse_number(trim(text), &n) || n < 0 || static_cast<std::uint64_t>(n) >= kNoLimit / unit) return;
  *limit = std::min(*limit, static_cast<std::uint64_t>(n) * unit);
}

bool lists_memory(std::string_view list) { return std::ranges::count(split_words(list, ","), "memory") > 0; }

// From lines such as "4:memory:/a/b" (version 1) and "0::/a/b" (version 2). Empty: it has none of this version.
std::string_view own_cgroup(std::string_view lines, bool version_2) {
  for (const std::string_view line : split_words(lines, "\n")) {
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string_view::npos) continue;
    const std::string_view controllers = line.substr(first + 1, second - first - 1);
    if (version_2 ? controllers.empty() : lists_memory(controllers)) return line.substr(second + 1);
  }
  return {};
}

// mountinfo writes blanks and backslashes in octal: "\040", "\134".
std::string mount_path(std::string_view field) {
  std::string path;
  for (std::size_t i = 0; i < field.size(); i++) {
    if (field[i] != '\\' || i + 3 >= field.size()) {
      path += field[i];
      continue;
    }
    path += static_cast<char>((field[i + 1] - '0') * 64 + (field[i + 2] - '0') * 8 + (field[i + 3] - '0'));
    i += 3;
  }
  return path;
}

// `below`: the path of the cgroup under the mount point, without a slash at its end.
void read_cgroups(const std::string& mount_point, std::string below, bool version_2, MemoryLimits* limits) {
  for (bool own = true;; own = false) {
    const std::string files = mount_point + below + "/memory.";
    if (version_2) {
      lower_limit(&limits->memory, system_file(files + "max"));
      lower_limit(&limits->swap, system_file(files + "swap.max"));
    } else if (own || trim(system_file(files + "use_hierarchy")) != "0") {
      lower_limit(&limits->memory, system_file(files + "limit_in_bytes"));
      lower_limit(&limits->both, system_file(files + "memsw.limit_in_bytes"));
    }
    if (below.empty()) return;
    below.erase(below.rfind('/'));
  }
}

// A line of mountinfo: "40 36 0:36 /ROOT /MOUNT/POINT rw [optional ..] - TYPE SOURCE OPTIONS". A container may see only
// its own part of the hierarchy, which ROOT names.
void read_mount(const std::string& root, std::string_view line, std::string_view cgroups, MemoryLimits* limits) {
  const auto fields = split_words(line, " ");
  const auto dash = std::ranges::find(fields, "-");
  if (dash - fields.begin() < 5 || fields.end() - dash < 4) return;
  const bool version_2 = dash[1] == "cgroup2";
  if (!version_2 && (dash[1] != "cgroup" || !lists_memory(dash[3]))) return;
  std::string top = mount_path(fields[3]), own(own_cgroup(cgroups, version_2));
  if (!own.starts_with('/') || own.starts_with("/..")) return;
  if (top == "/") top.clear();
  if (own == "/") own.clear();
  if (!(own + "/").starts_with(top + "/")) return;
  read_cgroups(root + mount_path(fields[4]), own.substr(top.size()), version_2, limits);
}

}  // namespace

std::uint64_t memory_limit(bool may_swap, const std::string& root) {
  MemoryLimits limits;
  const std::string host = system_file(root + "/proc/meminfo"), mounts = system_file(root + "/proc/self/mountinfo"),
                    cgroups = system_file(root + "/proc/self/cgroup");
  for (const std::string_view line : split_words(host, "\n")) {
    const auto words = split_words(line, " ");  // "MemTotal: 16384 kB"
    if (words.size() == 3 && words[0] == "MemTotal:") lower_limit(&limits.memory, words[1], 1024);
    if (words.size() == 3 && words[0] == "SwapTotal:") lower_limit(&limits.swap, words[1], 1024);
  }
  for (const std::string_view line : split_words(mounts, "\n")) read_mount(root, line, cgroups, &limits);
  const std::uint64_t swap = may_swap && limits.swap != kNoLimit ? limits.swap : 0;
  const std::uint64_t limit = std::min(limits.memory + swap, limits.both);
  return limit == kNoLimit ? 0 : limit;
}

}  // namespace ndb::os
