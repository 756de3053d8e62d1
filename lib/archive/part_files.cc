#include "archive/part_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>

#include "feed/tar.h"

namespace ndb::archive {

namespace {
constexpr Bytes kMagic{"NDBPART1", 8};
constexpr int kDepthMax = 8;

bool names_a_part(Bytes file) { return file.starts_with("part.") && !file.ends_with(".new"); }

std::string place_of(const feed::PartName& name) { return feed::directory_of(name.backup) + "/" + feed::file_of(name); }

bool is_in_place(const feed::PartSource& part, const feed::PartName& name) {
  return part.name().ends_with(place_of(name) + "'");
}

Failure find_in(const std::string& directory, int depth, std::vector<FilePart>* parts) {
  auto names = os::list_directory(directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    const std::string path = directory + "/" + name;
    if (os::is_directory(path)) {
      if (depth < kDepthMax && name != "lost+found") {
        if (Failure f = find_in(path, depth + 1, parts)) return f;
      }
    } else if (names_a_part(name)) {
      auto part = FilePart::open(path);
      if (!part) return part.failure();
      auto begin = part->read(0, std::min<std::uint64_t>(part->size(), kMagic.size()));
      if (begin && *begin == kMagic) parts->push_back(*part);
    }
  }
  return {};
}

Failure find_in_tar(const std::string& path, std::vector<FilePart>* parts) {
  auto tar = FilePart::open(path);
  if (!tar) return tar.failure();
  const auto members = feed::list_tar(*tar);
  if (!members) return members.failure();
  for (const feed::TarMember& member : *members) {
    if (names_a_part(std::filesystem::path(member.name).filename().native()))
      parts->push_back(tar->slice(member.name, member.offset, member.size));
  }
  if (!parts->empty()) return {};
  return {Error::no_such_backup, tar->name() + " is neither a directory nor the output of 'ndb-mgm backup fetch'"};
}

// "BACKUP-7/part.1.0'" of "'node1/BACKUP/BACKUP-7/part.1.0'"
std::string last_names_of(const FilePart& part) {
  const std::string name = part.name();
  return name.substr(name.rfind('/', name.rfind('/') - 1) + 1);
}

// True: `kept` stands for both. Otherwise they are of different attempts or clusters.
bool merge_copy(FilePart* kept, FilePart* found) {
  feed::PartReader first(*kept), second(*found);
  const auto first_ms = first.written_ms(), second_ms = second.written_ms();
  if (!second_ms) return true;
  if (!first_ms) {
    *kept = std::move(*found);
    return true;
  }
  if (*first_ms != *second_ms || kept->size() != found->size()) return false;
  kept->add_copy(*found);
  return true;
}

std::vector<FilePart> merge_copies(std::vector<FilePart> found) {
  std::vector<FilePart> parts;
  std::multimap<std::string, std::size_t> places;
  for (FilePart& part : found) {
    const std::string place = last_names_of(part);
    const auto [first, last] = places.equal_range(place);
    if (std::any_of(first, last, [&](const auto& known) { return merge_copy(&parts[known.second], &part); })) continue;
    places.emplace(place, parts.size());
    parts.push_back(std::move(part));
  }
  return parts;
}

// Of input that is no tar archive, only the beginning.
Result<os::Fd> copy_standard_input() {
  std::string path = directory_for_copies() + "/ndb-restore.XXXXXX", buffer(1u << 20, '\0');
  os::Fd file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file || ::unlink(path.c_str()) != 0) return os::os_failure("create", path, errno);
  std::string head;
  while (const ssize_t n = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, buffer.data(), buffer.size()))) {
    if (n < 0) return os::os_failure("read", "standard input", errno);
    const Bytes piece(buffer.data(), static_cast<std::size_t>(n));
    if (Failure f = os::write_all(file.get(), piece, path)) return f;
    head += piece.substr(0, feed::kTarBlock - head.size());
    if (head.size() == feed::kTarBlock && !feed::is_tar_header(head)) break;
  }
  return file;
}
}  // namespace

Result<FilePart> FilePart::open(const std::string& path) {
  auto file = path == "-" ? copy_standard_input() : os::Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return file.failure();
  struct stat s {};
  if (!*file || ::fstat(file->get(), &s) != 0) return os::os_failure("open", path, errno);
  FilePart part;
  part.file_ = std::make_shared<os::Fd>(std::move(*file));
  return part.slice(path == "-" ? "standard input" : path, 0, static_cast<std::uint64_t>(s.st_size));
}

FilePart FilePart::slice(std::string name, std::uint64_t offset, std::uint64_t size) const {
  FilePart part;
  part.path_ = std::move(name);
  part.file_ = file_;
  part.begin_ = begin_ + offset;
  part.size_ = size;
  return part;
}

Result<Bytes> FilePart::read(std::uint64_t offset, std::size_t n) {
  buffer_.resize(n);
  for (std::size_t done = 0; done < n;) {
    const ssize_t got =
        ::pread(file_->get(), buffer_.data() + done, n - done, static_cast<off_t>(begin_ + offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return os::os_failure("read", path_, errno);
    if (got == 0) return Failure{Error::bad_message, name() + " was cut off while it was read"};
    done += static_cast<std::size_t>(got);
  }
  return Bytes(buffer_);
}

void FilePart::add_copy(const FilePart& copy) { copies_.push_back(copy); }

bool FilePart::turn_to_copy() {
  if (copies_.empty()) return false;
  path_ = copies_.back().path_;
  file_ = copies_.back().file_;
  begin_ = copies_.back().begin_;
  copies_.pop_back();
  return true;
}

Failure check_part(feed::PartSource& part) {
  feed::PartReader reader(part);
  const auto name = reader.identify();
  if (!name) return name.failure();
  if (!is_in_place(part, *name))
    return {Error::verify_failed, part.name() + " is damaged: it is a copy of '" + place_of(*name) + "'"};
  return reader.check_blocks();
}

void drop_stray_copies(std::vector<FilePart>* parts) {
  std::set<std::string> in_place;
  for (FilePart& part : *parts) {
    const auto name = feed::PartReader(part).identify();
    if (name && is_in_place(part, *name)) in_place.insert(place_of(*name));
  }
  std::erase_if(*parts, [&](FilePart& part) {
    const auto name = feed::PartReader(part).identify();
    return name && !is_in_place(part, *name) && in_place.contains(place_of(*name));
  });
}

Result<std::vector<FilePart>> find_parts(const std::string& path) {
  // A month of backups has thousands of parts, and each stays open.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &files);
  }
  std::vector<FilePart> parts;
  if (Failure f = os::is_directory(path) ? find_in(path, 0, &parts) : find_in_tar(path, &parts)) return f;
  return merge_copies(std::move(parts));
}

Failure replay_segments(const std::string& archive, Bytes passphrases, feed::ArchiveReplay* replay) {
  const auto names = os::list_directory(archive);
  if (!names) return {Error::feed_gap, "there is no archive in '" + archive + "'; --archive names another directory"};
  const std::string folder = archive + "/";
  for (const std::string& name : feed::split_segments(*names, replay->epoch()).rest) {
    if (!replay->wants_more()) break;
    auto segment = FilePart::open(folder + name);
    if (Failure f = segment ? replay->read(*segment, passphrases) : segment.failure()) return f;
  }
  return {};
}

std::string directory_for_copies() {
  const char* chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
}

}  // namespace ndb::archive
