#include "importer.h"

#include <poll.h>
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

Failure Importer::take_record(loading::FileRows& rows, loading::Record* r, const std::string& file) {
  using Made = loading::FileRows::Made;
  if (rows.at_start()) {
    const auto header = rows.take_header(*r);
    if (!header || *header) return header.failure();
  }
  std::string why;
  Bytes image;
  const Made made = rows.build(r, &image, &why);
  if (made == Made::nothing) return {};
  counts_.read++;
  const Origin row{&file, r->line, r->raw};
  if (made == Made::reject) return loader_.encoding_failure() ? loader_.encoding_failure() : reject(row, why);
  if (!o_.dry_run) return loader_.add(row, image);
  counts_.imported++;
  return {};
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

Failure Importer::read_rows(Input& input, const std::string& file) {
  loading::FileRows rows(input, o_.files,
                         [&](std::uint64_t line, const std::string& doubt) { say(file, line, doubt); });
  if (Failure f = rows.begin(loader_.table(), row_options_)) return f;
  const ImportCounts before = counts_;
  loading::Record record;
  while (o_.max_rows == 0 || counts_.read - before.read < o_.max_rows) {
    const auto state = input.next(&record);
    if (!state) return state.failure();
    counts_.bytes = before.bytes + input.bytes();
    if (*state == Input::State::record) {
      if (Failure f = take_record(rows, &record, file)) return f;
    } else if (*state == Input::State::damaged) {
      if (Failure f = rows.at_start() ? rows.take_damaged_start(record) : Failure{}) return f;
      counts_.read++;
      if (Failure f = reject({&file, record.line, record.raw}, input.problem())) return f;
    } else if (*state == Input::State::broken) {
      return stop_at(input, record);
    } else {
      if (input.perhaps_cut()) say(file, 0, "no line end follows the last row; is the file complete?");
      break;
    }
  }
  return {};
}

Failure Importer::import_file(int fd, const std::string& name) {
  const std::string& file = file_names_.emplace_back(name);
  Input input(fd, name, o_.files, [&] { return await_input(fd); });
  Failure f = input.open(*loader_.table());
  if (!f) f = read_rows(input, file);
  if (const std::string assumed = input.assumed().text(); !assumed.empty()) say(file, 0, "assumed " + assumed);
  return f;
}

Failure Importer::check_quotes(int fd, const std::string& name) {
  const char quote = o_.files.quote.value_or('"');
  if (quote == 0 || o_.files.one_line || o_.max_rows != 0) return {};
  const auto quotes = loading::may_hold_quote(fd, name, quote);
  if (!quotes) return quotes.failure();
  if (!*quotes) return {};
  const off_t start = ::lseek(fd, 0, SEEK_CUR);
  Input input(fd, name, o_.files);
  Failure failure = input.open(*loader_.table());
  const bool quoting = input.layout().format != loading::InputFormat::json && input.layout().syntax.quote != 0;
  loading::Record record;
  for (auto state = Input::State::record; !failure && quoting && state != Input::State::more;) {
    const auto next = input.next(&record);
    state = next ? *next : Input::State::more;
    if (!next) failure = next.failure();
    if (state == Input::State::broken) failure = stop_at(input, record);
  }
  if (::lseek(fd, start, SEEK_SET) < 0 && !failure) failure = os::os_failure("read", name, errno);
  return failure;
}

void Importer::await_replies() {
  o_.max_rejects = UINT64_MAX;
  loader_.await_replies(kReplyPatience);
}

Failure Importer::finish() {
  const Failure f = loader_.finish();
  std::error_code missing;  // the file must not show the rows of an earlier run
  if (!f && rejects_ == nullptr && !std::filesystem::is_symlink(o_.rejects_path, missing))
    std::filesystem::resize_file(o_.rejects_path, 0, missing);
  return f;
}

}  // namespace ndb::tool
