#include "backup_sandbox.h"

#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "archive/part_files.h"
#include "base/text.h"
#include "cli/output.h"
#include "cli/passphrase.h"
#include "os/child.h"
#include "os/credentials.h"
#include "os/memory_limit.h"
#include "os/scratch_directory.h"
#include "os/waiting.h"

namespace ndb::cli {
namespace {

constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;
constexpr std::uint64_t kSandboxProgramBytes = 192 * kMebibyte;  // of the servers and ndb-restore, besides rows
constexpr std::uint64_t kSandboxDataMemoryMin = 32 * kMebibyte, kSandboxDataMemoryMax = kMebibyte * 1024 * 1024;
constexpr std::uint64_t kSandboxRedoBytes = 288 * kMebibyte;  // with the other files of an empty sandbox
constexpr std::uint64_t kDiskLeftToOthers = 128 * kMebibyte;  // a real data node may write to the same disk
constexpr std::uint64_t kCheckpointsOnDisk = 3;
constexpr const char* kRehearsalPrefix = "ndb-rehearsal.";

std::atomic<bool> is_rehearsal_interrupted{false};

// Other programs run on this host, so a quarter of the available memory stays free.
std::uint64_t memory_to_spare() {
  std::uint64_t bytes = os::memory_limit(false);
  if (bytes == 0) bytes = UINT64_MAX;
  if (const auto text = os::read_file("/proc/meminfo")) {
    const std::vector<std::string_view> words = split_words(*text, " \n");
    const auto name = std::ranges::find(words, "MemAvailable:");
    if (std::int64_t kibibytes = 0; words.end() - name > 1 && parse_number(name[1], &kibibytes))
      bytes = std::min(bytes, static_cast<std::uint64_t>(kibibytes) * 1024);
  }
  return bytes / 4 * 3;
}

std::string absolute_path(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::absolute(path, unknown);
}

std::string program_path(const std::string& name) {
  std::string beside = os::beside_this_program(name);
  return os::exists(beside) ? beside : name;
}

class SandboxRun {
 public:
  explicit SandboxRun(const SandboxRestore& restore) : restore_(restore) {}

  SandboxOutcome run() {
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
      if (std::signal(number, [](int) { is_rehearsal_interrupted = true; }) == SIG_IGN)
        (void)std::signal(number, SIG_IGN);  // as under nohup
    }
    if (Failure failure = prepare()) return {std::move(failure)};
    os::Fd input;
    auto sandbox = os::Child::fed(command(), &input);
    if (!sandbox) return {sandbox.failure()};
    const os::Waiting waiting("for the restore into a sandbox");
    Failure unsent;
    const Failure unread =
        restore_.input ? restore_.input([&](Bytes piece) { return unsent = send(input, piece); }) : Failure{};
    if (unread && !unsent) stop_ = unread;
    await(*sandbox, &input);
    if (is_rehearsal_interrupted) (void)must_stop();  // Ctrl-C has reached the sandbox, too
    return stop_ ? SandboxOutcome{stop_} : outcome_of(*sandbox);
  }

 private:
  std::string password_file() const { return scratch_.path() + "/password"; }

  Failure prepare() {
    const std::string parent = absolute_path(archive::directory_for_copies());
    os::ScratchDirectory::remove_abandoned(parent, kRehearsalPrefix);
    if (Failure failure = scratch_.make(parent, kRehearsalPrefix)) return failure;
    ::setenv(kPassphraseVariable, restore_.passphrases.c_str(), 1);  // every user can read a command line
    if (const char* file = std::getenv("RCLONE_CONFIG"); file != nullptr && *file != '\0')
      ::setenv("RCLONE_CONFIG", absolute_path(file).c_str(), 1);
    if (!restore_.encrypts) return {};
    return os::write_file_atomically(password_file(), hex(os::random_seed()) + hex(os::random_seed()) + "\n", 0600);
  }

  std::vector<std::string> command() const {
    std::vector<std::string> words{"env",
                                   "--chdir=" + scratch_.path(),
                                   "--unset=NDB_CONNECTSTRING",
                                   "--unset=NDB_INSECURE",
                                   fmt::format("{}=", os::kSearchPathVariable),
                                   "TMPDIR=" + scratch_.path(),
                                   program_path("ndb-sandbox"),
                                   "run",
                                   "--replicas=1",
                                   fmt::format("--nodes={}", restore_.nodes),
                                   fmt::format("--set=DataMemory={}M", restore_.data_memory / kMebibyte)};
    if (restore_.encrypts)
      words.insert(words.end(), {"--set=EncryptedFileSystem=1", "--filesystem-password-file=" + password_file()});
    words.insert(words.end(), {"--", program_path("ndb-restore"), "--format=json", "--quiet"});
    words.append_range(restore_.arguments);
    return words;
  }

  bool must_stop() {
    if (is_rehearsal_interrupted) stop_ = {Error::cancelled, "interrupted; the sandbox is removed"};
    if (stop_) return true;
    const auto free = os::free_bytes(scratch_.path());
    if (!free || *free >= kDiskLeftToOthers) return false;
    stop_ = {Error::not_enough_memory,
             fmt::format("the disk of '{}' is nearly full; set TMPDIR to another one", os::parent_of(scratch_.path()))};
    return true;
  }

  Failure send(const os::Fd& socket, Bytes bytes) {
    while (!bytes.empty()) {
      if (must_stop()) return stop_;
      pollfd writable{socket.get(), POLLOUT, 0};
      if (::poll(&writable, 1, static_cast<int>(os::Waiting::kLookEvery / kMillisecond)) <= 0) continue;
      const ssize_t sent = ::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno != EAGAIN) return os::os_failure("write to", "ndb-restore", errno);
      if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return {};
  }

  // ndb-sandbox passes the signal on, and then removes the sandbox.
  void await(os::Child& sandbox, os::Fd* input) {
    input->reset();
    for (bool is_told = false; !sandbox.status(); os::Waiting::sleep(os::Waiting::kLookEvery)) {
      if (is_told || !must_stop()) continue;
      sandbox.signal(SIGTERM);
      is_told = true;
    }
  }

  static SandboxOutcome outcome_of(os::Child& sandbox) {
    SandboxOutcome outcome;
    const std::string errors = sandbox.errors();
    for (const std::string_view line : split_words(errors, "\n")) {
      const std::size_t at = line.find("warning: ");
      if (at != line.npos) outcome.warnings.emplace_back(line.substr(at));
    }
    if (auto report = view::JsonValue::parse(sandbox.output())) outcome.report = std::move(*report);
    if (sandbox.status() == 0) return outcome;
    const view::JsonValue& error = outcome.report["error"];
    const std::string& sentence = error["sentence"].text;
    if (constexpr int kNotFound = 127; sandbox.status() == kNotFound) {
      outcome.failure = {Error::not_supported, "a rehearsal needs ndb-sandbox, from the package ndb-server"};
    } else if (error["number"].number() == std::to_underlying(Error::memory_full)) {
      outcome.failure = {Error::not_enough_memory, "the rows need more memory than this host can spare"};
    } else if (error["number"].number() == std::to_underlying(Error::not_enough_disk_space)) {
      outcome.failure = {Error::not_enough_memory, "the tablespaces do not fit; set TMPDIR to a larger disk"};
    } else if (sentence.contains("TMPDIR")) {
      outcome.failure = {Error::not_enough_memory, sentence};
    } else {
      outcome.failure = {Error::verify_failed, sentence.empty() ? sandbox.failure().text : sentence};
    }
    return outcome;
  }

  const SandboxRestore& restore_;
  os::ScratchDirectory scratch_;
  Failure stop_;  // why this process ends the restore
};

}  // namespace

Result<std::uint64_t> find_sandbox_room(const SandboxNeeds& needs) {
  const std::uint64_t programs = needs.nodes * kSandboxProgramBytes;
  const std::uint64_t least = programs + needs.row_bytes + needs.row_bytes / 4 + needs.nodes * kSandboxDataMemoryMin;
  const std::uint64_t memory = memory_to_spare();
  if (memory < least) {
    return Failure{Error::not_enough_memory, fmt::format("it needs about {} of memory, and this host can spare {}",
                                                         show_bytes(least), show_bytes(memory))};
  }
  const std::string directory = archive::directory_for_copies();
  const auto free = os::free_bytes(directory);
  if (!free) return free.failure();
  const std::uint64_t disk = needs.nodes * (kSandboxRedoBytes + needs.data_file_bytes) + kDiskLeftToOthers +
                             kCheckpointsOnDisk * needs.row_bytes + needs.copied_bytes;
  if (*free < disk) {
    return Failure{Error::not_enough_memory,
                   fmt::format("it needs about {} in '{}', which has {}; set TMPDIR to a larger disk", show_bytes(disk),
                               directory, show_bytes(*free))};
  }
  // The needs are an estimate, and a node takes memory only for the rows that it has.
  return std::min((memory - programs) / needs.nodes, kSandboxDataMemoryMax);
}

SandboxOutcome restore_into_sandbox(const SandboxRestore& restore) { return SandboxRun(restore).run(); }

}  // namespace ndb::cli
