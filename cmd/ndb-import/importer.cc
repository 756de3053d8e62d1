#include "importer.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/text.h"
#include "os/files.h"

namespace ndb::tool {

namespace {

constexpr std::uint64_t kReasonsShown = 10;  // on stderr
constexpr int kInputPauseMs = 20;            // without input; then smaller transactions than --batch are sent
constexpr Time kReplyPatience = 5 * kSecond;
constexpr const char* kConflict = "a row with this primary key exists already, with other values";

void say(const std::string& file, std::uint64_t line, const std::string& sentence) {
  const std::string place = line == 0 ? file : fmt::format("{}:{}", file, line);
  std::fprintf(stderr, "ndb-import: %s: %s\n", place.c_str(), sentence.c_str());
}

Failure ambiguity(const std::string& file, std::uint64_t line, const std::string& why) {
  return {Error::bad_definition, fmt::format("'{}', line {}: {}", file, line, why)};
}

}  // namespace

Importer::Importer(client::ClientOptions options, ImportOptions o)
    : o_(std::move(o)),
      loader_(std::move(options), o_.load,
              [this](const Origin& row, LoadResult load_result, Error e) { return hear(row, load_result, e); }) {
  loader_.tick = [this] { show_progress(); };
}

Importer::~Importer() {
  if (rejects_ != nullptr) std::fclose(rejects_);
}

Failure Importer::open_table(const std::string& name) {
  if (Failure f = loader_.open_table(name)) return f;
  if (Failure f = server_rule_failure(*loader_.table())) return f;
  row_options_.now = os::utc_text(os::unix_now_ns());
  row_options_.obeys_server_types = true;
  row_options_.dry_run = o_.dry_run;
  if (loader_.table()->side != 0 || loader_.table()->hidden_key() >= 0)
    row_options_.encode = [this](client::Values row, Writer& image) { return loader_.encode(row, image); };
  return loading::check_columns(loader_.table(), o_.files.fields, row_options_);
}

Failure Importer::write_reject(const Origin& row, const std::string& why) {
  if (o_.rejects_path.empty()) return {};
  if (rejects_ == nullptr) rejects_ = std::fopen(o_.rejects_path.c_str(), "w");
  if (rejects_ == nullptr) return os::os_failure("write", o_.rejects_path, errno);
  const std::string line = loading::reject_line(*row.file, row.line, why, row.raw);
  std::fwrite(line.data(), 1, line.size(), rejects_);
  return std::fflush(rejects_) == 0 ? Failure{} : os::os_failure("write", o_.rejects_path, errno);
}

// On standard error, too, unless it is one of many.
Failure Importer::report(const Origin& row, const std::string& why) {
  if (++reported_ <= kReasonsShown && o_.max_rejects != UINT64_MAX) say(*row.file, row.line, why);
  return write_reject(row, why);
}

Failure Importer::reject(const Origin& row, const std::string& why) {
  counts_.rejected++;
  if (Failure f = report(row, why)) return f;
  if (counts_.rejected <= o_.max_rejects) return {};
  return {Error::internal, fmt::format("stopped after {} rejected row{} (--max-rejects)", counts_.rejected,
                                       counts_.rejected == 1 ? "" : "s")};
}

// The start of the next row is unknown, so reading stops.
Failure Importer::stop_at(const Input& input, const loading::Record& r) {
  counts_.read++;
  counts_.rejected++;
  if (Failure f = write_reject({&input.name(), r.line, r.raw}, input.problem())) return f;
  std::string sentence =
      fmt::format("'{}', line {}: {}, so the start of the next row is unknown; correct it and repeat the command",
                  input.name(), r.line, input.problem());
  if (input.layout().format == loading::InputFormat::csv && r.fields.size() < loading::kFieldsMax)
    sentence += ", or use --one-line and --max-rejects when no value holds a line end";
  return {Error::bad_message, sentence};
}

// The loader's result for a row.
Failure Importer::hear(const Origin& row, LoadResult load_result, Error e) {
  switch (load_result) {
    case LoadResult::loaded:
      counts_.imported++;
      return {};
    case LoadResult::there:
      counts_.skipped++;
      return {};
    case LoadResult::conflict:
      counts_.conflicts++;
      if (!o_.ignore_existing) return reject(row, kConflict);
      counts_.skipped++;
      return report(row, kConflict);
    case LoadResult::refused:
      break;
  }
  return reject(row, std::string(error_info(e).sentence));
}

// The check only counts rejects, until one is too many.
Failure Importer::refuse_row(const Origin& row, const std::string& why, Pass pass) {
  if (pass == Pass::check) {
    if (++foreseen_rejects_ <= o_.max_rejects) return {};
    counts_.rejected = o_.max_rejects;
  }
  return reject(row, why);
}

Failure Importer::create_record() {
  const auto directory = ImportRecord::open_directory();
  if (!directory) {
    return {directory.error(), directory.failure().sentence() +
                                   "; the import must be recorded, so set XDG_STATE_HOME to a writable directory"};
  }
  ImportRecord& record = record_.emplace(*directory, loader_.cluster_id(), *loader_.table());
  const auto abandoned = record.abandoned();
  if (!abandoned) return abandoned.failure();
  if (!abandoned->empty()) {
    const auto rows = loader_.count_rows();
    if (!rows) return rows.failure();
    if (*rows > 0) {
      return {Error::bad_definition,
              fmt::format("an earlier import into '{}' has not finished, and its rows would be stored twice, because "
                          "they get new keys; empty the table, or delete those rows and remove '{}'",
                          loader_.table()->name, abandoned->front())};
    }
  }
  for (const std::string& path : *abandoned) {
    if (Failure f = os::remove_file(path)) return f;
  }
  return record.create();
}

Failure Importer::take_record(loading::FileRows& rows, loading::Record* r, const std::string& file, Pass pass) {
  using Made = loading::FileRows::Made;
  if (rows.at_start()) {
    const auto header = rows.take_header(*r);
    if (!header || *header) return header.failure();
  }
  // Rows with keys of their own can be imported again after a reject, so they need not be built twice.
  if (pass == Pass::check && gets_new_keys_ == false && rows.is_plain(*r)) {
    counts_.read++;
    return {};
  }
  std::string why;
  Bytes image;
  const Made made = rows.build(r, &image, &why);
  if (made == Made::nothing) return {};
  if (made == Made::ambiguous) return ambiguity(file, r->line, why);
  counts_.read++;
  const Origin row{&file, r->line, r->raw};
  if (made == Made::reject) return loader_.encoding_failure() ? loader_.encoding_failure() : refuse_row(row, why, pass);
  if (pass == Pass::check) {
    if (!gets_new_keys_.has_value()) gets_new_keys_ = rows.has_new_key();
    return {};
  }
  if (o_.dry_run) {
    counts_.imported++;
    return {};
  }
  if (!record_ && rows.has_new_key()) {
    if (Failure f = create_record()) return f;
  }
  return loader_.add(row, image);
}

Failure Importer::take_damaged(loading::FileRows& rows, const Input& input, const loading::Record& r,
                               const std::string& file, Pass pass) {
  if (const std::string doubt = rows.doubt_about_damaged(r); !doubt.empty()) return ambiguity(file, r.line, doubt);
  if (Failure f = rows.at_start() ? rows.take_damaged_start(r) : Failure{}) return f;
  counts_.read++;
  return refuse_row({&file, r.line, r.raw}, input.problem(), pass);
}

// A pipe may deliver slowly: rows that were read are sent meanwhile.
Failure Importer::await_input(int fd) {
  pollfd input{fd, POLLIN, 0};
  if (o_.dry_run || ::poll(&input, 1, kInputPauseMs) != 0) return {};
  do {
    if (Failure f = loader_.flush()) return f;
    if (Failure f = loader_.pump(!loader_.idle())) return f;
  } while (::poll(&input, 1, loader_.idle() ? kInputPauseMs : 0) == 0);
  return {};
}

void Importer::show_progress() {
  const Time now = os::Loop::now();
  if (!progress || now < next_progress_) return;
  next_progress_ = now + 100 * kMillisecond;
  progress(counts_);
}

Failure Importer::read_rows(Input& input, const std::string& file, Pass pass) {
  loading::RowOptions row_options = row_options_;
  row_options.dry_run |= pass == Pass::check;
  loading::FileRows rows(input, o_.files);
  if (Failure f = rows.begin(loader_.table(), std::move(row_options))) return f;
  const ImportCounts before = counts_;
  loading::Record record;
  while (o_.max_rows == 0 || counts_.read - before.read < o_.max_rows) {
    const auto state = input.next(&record);
    if (!state) return state.failure();
    counts_.bytes = before.bytes + input.bytes();
    if (*state == Input::State::record) {
      if (Failure f = take_record(rows, &record, file, pass)) return f;
    } else if (*state == Input::State::damaged) {
      if (Failure f = take_damaged(rows, input, record, file, pass)) return f;
    } else if (*state == Input::State::broken) {
      return stop_at(input, record);
    } else {
      if (pass == Pass::store && input.perhaps_cut())
        say(file, 0, "no line end follows the last row; is the file complete?");
      break;
    }
  }
  return {};
}

Failure Importer::read_file(int fd, const std::string& file, Pass pass) {
  Input input(fd, file, o_.files, [&] { return await_input(fd); });
  Failure f = input.open(*loader_.table());
  if (!f) f = read_rows(input, file, pass);
  const std::string assumed = input.assumed().text();
  if (!assumed.empty() && (f || pass == Pass::store)) say(file, 0, "assumed " + assumed);
  return f;
}

Failure Importer::import_file(int fd, const std::string& name) {
  return read_file(fd, file_names_.emplace_back(name), Pass::store);
}

Failure Importer::check_file(int fd, const std::string& name) {
  struct stat status {};
  if (o_.dry_run || ::fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return {};
  const off_t start = ::lseek(fd, 0, SEEK_CUR);
  gets_new_keys_.reset();
  if (Failure f = read_file(fd, name, Pass::check)) return f;
  counts_ = {};
  return ::lseek(fd, start, SEEK_SET) < 0 ? os::os_failure("read", name, errno) : Failure{};
}

Failure Importer::sync(Time patience) {
  if (!o_.load.syncs) return {};
  const Failure f = loader_.sync(patience);
  is_unsynced_ = static_cast<bool>(f);
  return f;
}

void Importer::wind_up() {
  o_.max_rejects = UINT64_MAX;
  loader_.await_replies(kReplyPatience);
  if (!is_unsynced_ && counts_.imported > 0) (void)sync(kReplyPatience);  // may_lose_rows() tells
  // A record that cannot be removed only refuses the next import, whose message names it.
  if (record_ && !loader_.may_have_written()) (void)record_->remove();
}

Failure Importer::finish() {
  if (Failure f = loader_.finish()) return f;
  if (Failure f = sync(o_.load.patience)) return f;
  std::error_code missing;  // the file must not show the rows of an earlier run
  if (rejects_ == nullptr && !std::filesystem::is_symlink(o_.rejects_path, missing))
    std::filesystem::resize_file(o_.rejects_path, 0, missing);
  return {};
}

Failure Importer::forget() { return record_ && !o_.keeps_record ? record_->remove() : Failure{}; }

}  // namespace ndb::tool
