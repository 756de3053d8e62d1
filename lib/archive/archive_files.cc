#include "archive/archive_files.h"

#include <algorithm>

#include "base/text.h"
#include "feed/archive.h"
#include "os/daemon.h"
#include "os/files.h"
#include "os/ownership.h"
#include "view/json_records.h"

namespace ndb::archive {

namespace {

constexpr const char* kLagFile = "lag";
constexpr const char* kGapFile = "gap";  // only its existence counts
constexpr const char* kAccountsFile = "accounts-omitted";
constexpr const char* kListFile = "segments";  // those that were written, one a line; their own epochs may be encrypted

bool read_number(const std::string& path, std::int64_t* number) {
  const auto text = os::read_file(path, 32);
  return text && parse_number(*text, number);
}

}  // namespace

Epoch epoch_before_segment(std::string_view name) {
  std::int64_t after = 0;
  return parse_number(name.substr(feed::kSegmentPrefix.size()), &after) ? static_cast<Epoch>(after) : 0;
}

std::string ArchiveFiles::directory() const { return backups_ + "/" + feed::kArchiveDirectory; }
bool ArchiveFiles::exists() const { return os::exists(directory()); }
bool ArchiveFiles::running() const { return os::lock_holder(pid_file()).has_value(); }

Failure ArchiveFiles::prepare_start(Time lag) const {
  if (Failure f = os::make_directories_for_owner(directory())) return f;
  {
    const os::AsOwnerOf owner(directory());
    if (Failure f = os::remove_file(stop_file())) return f;
    for (const std::string& file : {log_file(), pid_file(), path(kListFile)})
      (void)os::append_file(file, {});  // the start says if one cannot be written
  }
  if (const auto names = os::list_directory(directory())) {
    for (const std::string& name : *names) os::give_to_owner_of_directory(path(name));
  }
  return write(kLagFile, std::to_string(lag / kSecond));
}

Failure ArchiveFiles::write(const std::string& name, Bytes content, unsigned mode) const {
  const os::AsOwnerOf owner(directory());
  return os::write_file_atomically(path(name), content, mode);
}

std::uint64_t ArchiveFiles::lag_seconds() const {
  std::int64_t seconds = 0;
  return read_number(path(kLagFile), &seconds) && seconds > 0 ? static_cast<std::uint64_t>(seconds) : 0;
}

std::vector<std::string> ArchiveFiles::segments() const {
  const auto names = os::list_directory(directory());
  return names ? feed::split_segments(*names, 0).rest : std::vector<std::string>();
}

Failure ArchiveFiles::list_segment(const std::string& name) const {
  const os::AsOwnerOf owner(directory());
  return os::append_file(path(kListFile), name + "\n");
}

std::string ArchiveFiles::missing_segment() const {
  const auto list = os::read_file(path(kListFile));
  if (!list) return {};
  const auto names = split_words(*list, "\n");
  const auto present = segments();
  std::string missing;
  for (const std::string& name : feed::split_segments({names.begin(), names.end()}, 0).rest) {
    if (present.empty() || (name > present.front() && !std::ranges::binary_search(present, name))) missing = name;
  }
  return missing;
}

Epoch ArchiveFiles::whole_since(Epoch end) const {
  const std::vector<std::string> present = segments();
  const std::string missing = missing_segment();
  const auto next = std::ranges::upper_bound(present, missing);
  return next == present.end() ? end : epoch_before_segment(*next);
}

bool ArchiveFiles::last_segment_is_locked(const std::string& passphrases) const {
  const auto names = segments();
  if (names.empty()) return false;
  const auto bytes = os::read_file(path(names.back()), 2 * kSegmentBytesMax);
  if (!bytes) return false;
  feed::MemoryPart part(names.back(), *bytes);
  return feed::PartReader(part).open(passphrases).error == Error::bad_definition;
}

Result<std::size_t> ArchiveFiles::prune(Epoch oldest_backup, bool dry_run) const {
  if (backups_.empty() || !os::is_directory(directory())) return std::size_t{0};
  const auto names = os::list_directory(directory());
  if (!names) return names.failure();
  if (os::exists(upload_file())) oldest_backup = std::min(oldest_backup, upload_state().epoch);
  const auto earlier = feed::split_segments(*names, oldest_backup).earlier;
  for (const std::string& name : earlier) {
    if (Failure f = dry_run ? Failure{} : os::remove_file(path(name))) return f;
  }
  return earlier.size();
}

UploadState ArchiveFiles::upload_state() const {
  constexpr std::size_t kBytesMax = 1u << 16;
  const auto text = os::read_file(upload_file(), kBytesMax);
  const auto state = text ? view::parse_record<UploadState>(*text) : text.failure();
  return state ? *state : UploadState{};
}

Failure ArchiveFiles::write_upload_state(const UploadState& state) const {
  return write("uploaded", view::json_of_record(state), 0640);
}

Failure ArchiveFiles::note_gap() const { return write(kGapFile, ""); }

bool ArchiveFiles::gap_is_noted() const { return os::exists(path(kGapFile)); }
Failure ArchiveFiles::forget_gap() const { return os::remove_file(path(kGapFile)); }

Epoch ArchiveFiles::omitted_accounts() const {
  std::int64_t epoch = 0;
  return read_number(path(kAccountsFile), &epoch) ? static_cast<Epoch>(epoch) : 0;
}

Failure ArchiveFiles::note_omitted_accounts(Epoch epoch) const { return write(kAccountsFile, std::to_string(epoch)); }

}  // namespace ndb::archive
