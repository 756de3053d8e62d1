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

// Two of its words or more, and half of all, name columns, and no field is a number. Taking such a first record for a
// row could send all values to the wrong columns.
bool resembles_header(Bytes record, const meta::Table& t) {
  std::string text(record);
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0 && c != '_'; }, ' ');
  const auto words = split_words(text, " ");
  const auto is_number = [](std::string_view word) { return word.find_first_not_of("0123456789") == word.npos; };
  const auto named = std::ranges::count_if(words, [&](std::string_view word) { return t.column(word) >= 0; });
  const auto fields = split_words(record, ",;:|\t\r\n\"");
  return named >= 2 && 2 * named >= std::ssize(words) && std::ranges::none_of(fields, is_number);
}

Failure damaged_header(const std::string& file, const std::string& why) {
  return {Error::bad_message,
          fmt::format("the header of '{}' is damaged: {}; correct it or --delimiter, or give --columns if it is a row",
                      file, why)};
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
  o_.rows.now = os::utc_text(os::unix_now_ns());
  if (loader_.table()->side != 0) {
    o_.rows.encode = [this](client::Values row, Writer& image) {
      return o_.dry_run ? try_row(row) : loader_.encode(row, image);
    };
  }
  if (Failure f = builder_.begin(loader_.table(), o_.rows)) return f;
  return builder_.name_fields(o_.columns);
}

// Whether the row would fit, once it has its number and its long values are in parts.
Failure Importer::try_row(client::Values row) const {
  std::vector<store::Value> values(row.begin(), row.end());
  for (std::size_t c = 0; c < values.size(); c++) {
    const meta::Column& column = loader_.table()->columns[c];
    if (is_long(column.type)) values[c].bytes = {};
    if (column.auto_increment && values[c].is_null()) values[c] = store::Value::of_int(1);
  }
  Writer image;
  const Error e = loader_.shape().encode(values, image);
  return e == Error::ok ? Failure{} : loader_.shape().explain(values, e);
}

Failure Importer::write_reject(const Origin& row, const std::string& why) {
  if (o_.rejects_path.empty()) return {};
  if (rejects_ == nullptr) rejects_ = std::fopen(o_.rejects_path.c_str(), "w");
  if (rejects_ == nullptr) return os::os_failure("write", o_.rejects_path, errno);
  std::string line;
  loading::put_csv(&line, *row.file);
  line += fmt::format(",{},", row.line);
  loading::put_csv_quoted(&line, why);
  line += ",";
  loading::put_csv_quoted(&line, row.raw);
  line += "\n";
  std::fwrite(line.data(), 1, line.size(), rejects_);
  return std::fflush(rejects_) == 0 ? Failure{} : os::os_failure("write", o_.rejects_path, errno);
}

// On standard error, too, unless it is one of many.
Failure Importer::report(const Origin& row, const std::string& why) {
  if (++reported_ <= kReasonsShown && o_.max_rejects != UINT64_MAX) {
    std::fprintf(stderr, "ndb-import: %s:%llu: %s\n", row.file->c_str(), static_cast<unsigned long long>(row.line),
                 why.c_str());
  }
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
  if (input.csv()) sentence += ", or use --one-line and --max-rejects when no value holds a line end";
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

// The first record of a file that does not name columns in each of its rows.
Failure Importer::take_first(const loading::Record& r, const std::string& file) {
  using Header = loading::RowBuilder::Header;
  const Header header = o_.columns.empty() && !o_.header ? builder_.looks_like_header(r) : Header::no;
  if (header == Header::perhaps) {
    return {Error::bad_definition,
            "'" + file +
                "' begins with column names, which could also be a row: give --header, or --columns when it is a row"};
  }
  if (!o_.header && header == Header::no) {
    const bool faulty = o_.columns.empty() && resembles_header(r.raw, builder_.table());
    return faulty ? damaged_header(file, "not all of its fields name columns") : take_record(r, file);
  }
  if (!o_.columns.empty()) return {};  // --columns says more than the file
  std::vector<std::string> names;
  for (const auto& f : r.fields) names.emplace_back(f.text);
  return builder_.name_fields(names);
}

Failure Importer::take_record(const loading::Record& r, const std::string& file) {
  counts_.read++;
  std::string why;
  const Bytes image = builder_.build(r, &why);
  const Origin row{&file, r.line, r.raw};
  if (!why.empty()) return loader_.encoding_failure() ? loader_.encoding_failure() : reject(row, why);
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

Failure Importer::import_file(int fd, const std::string& name) {
  file_names_.push_back(name);
  const std::string& file = file_names_.back();
  Input input(fd, name, o_.input, [&] { return await_input(fd); });
  const std::uint64_t bytes_before = counts_.bytes;
  if (Failure f = builder_.name_fields(o_.columns)) return f;  // not those of the file before
  loading::Record record;
  for (bool first = true;; first = false) {
    const auto state = input.next(&record);
    if (!state) return state.failure();
    counts_.bytes = bytes_before + input.bytes();
    Failure f;
    if (*state == Input::State::record) {
      f = first && record.names.empty() ? take_first(record, file) : take_record(record, file);
    } else if (*state == Input::State::damaged) {
      const bool may_be_header = first && o_.columns.empty() && !record.raw.starts_with('{');
      if (may_be_header && (o_.header || resembles_header(record.raw, builder_.table())))
        return damaged_header(file, input.problem());
      counts_.read++;
      f = reject({&file, record.line, record.raw}, input.problem());
    } else if (*state == Input::State::broken) {
      f = stop_at(input, record);
    } else {
      break;
    }
    if (f) return f;
  }
  if (input.perhaps_cut()) {
    std::fprintf(stderr, "ndb-import: %s: no line end follows the last row; is the file complete?\n", file.c_str());
  }
  return {};
}

Failure Importer::check_quotes(int fd, const std::string& name) {
  if (o_.input.csv.quote == 0 || o_.input.csv.one_line) return {};
  const auto quotes = holds_character(fd, name, o_.input.csv.quote);
  if (!quotes) return quotes.failure();
  if (!*quotes) return {};
  const off_t start = ::lseek(fd, 0, SEEK_CUR);
  Input input(fd, name, o_.input, [] { return Failure{}; });
  loading::Record record;
  Failure failure;
  for (auto state = Input::State::record; !failure && state != Input::State::more;) {
    const auto next = input.next(&record);
    state = next && input.csv() ? *next : Input::State::more;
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
