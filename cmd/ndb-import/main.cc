// ndb-import: rows from text files into a table.
#include <cerrno>
#include <filesystem>

#include "admin/connect.h"
#include "base/text.h"
#include "cli/command_line.h"
#include "cli/out_of_memory.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "admin/status.h"
#include "cli/tool.h"
#include "cli/security_options.h"
#include "file_arguments.h"
#include "importer.h"
#include "os/files.h"
#include "text/json.h"

namespace {

using namespace ndb;

std::string how_to_continue(const tool::Importer& importer) {
  if (importer.record_path().empty()) return "repeat the command to continue";
  return "they got new keys, so a repetition is refused until you empty the table, or delete them and remove '" +
         importer.record_path() + "'";
}

std::string fixed(double seconds) {
  char text[32];
  std::snprintf(text, sizeof text, "%.3f", seconds);
  return text;
}

int report(const cli::Tool& tool, const tool::Importer& importer, double seconds, bool dry_run,
           const Failure& failure) {
  const tool::ImportCounts& n = importer.counts();
  const std::uint64_t rate = static_cast<std::uint64_t>(static_cast<double>(n.imported) / std::max(seconds, 1e-6));
  if (failure && !dry_run && n.imported > 0) {
    tool.note(fmt::format("{} rows were imported before{}; {}", cli::show_count(n.imported),
                          importer.may_lose_rows() ? ", but may not be on disk" : "", how_to_continue(importer)));
  }
  if (tool.json()) {
    text::Json json;
    json.object().member("format_version", 1).member("changed", n.imported > 0 && !dry_run).member("read", n.read);
    json.member("imported", n.imported).member("skipped", n.skipped).member("conflicts", n.conflicts);
    json.member("rejected", n.rejected).name("seconds").raw(fixed(seconds)).member("rows_per_second", rate);
    const bool record_stays = failure || importer.keeps_record();
    if (record_stays && !importer.record_path().empty()) json.member("record", importer.record_path());
    if (failure) cli::add_error(json, failure);
    cli::print_line(json.end_object().text());
    return failure ? cli::exit_status(failure.error) : 0;
  }
  if (failure) return tool.fail(failure);
  std::string line = cli::show_count(n.imported) + (dry_run ? " rows could be imported" : " rows imported");
  if (n.skipped > 0) line += ", " + cli::show_count(n.skipped) + " exist already";
  if (n.rejected > 0) line += ", " + cli::show_count(n.rejected) + " rejected";
  if (n.conflicts > 0) line += " (" + cli::show_count(n.conflicts) + " of them with other values)";
  cli::print_line(line + " in " + cli::show_seconds(seconds) + " (" + cli::show_count(rate) + " rows/s)");
  return 0;
}

// Opens the files one after the other and applies a function to each, until it fails.
template <class F>
Failure with_each(const std::vector<std::string>& files, F f) {
  for (const std::string& name : files) {
    std::FILE* in = name == "-" ? stdin : std::fopen(name.c_str(), "rb");
    if (in == nullptr) return os::os_failure("read", name, errno);
    const Failure failure = f(::fileno(in), name == "-" ? "standard input" : name);
    if (in != stdin) std::fclose(in);
    if (failure) return failure;
  }
  return {};
}

Failure import_files(tool::Importer& importer, const std::vector<std::string>& files) {
  std::vector<std::string> checked = files;
  std::erase_if(checked, [](const std::string& name) {  // closing a named pipe would end its writer
    std::error_code unknown;
    return std::filesystem::is_fifo(name, unknown);
  });
  Failure f = with_each(checked, [&](int fd, const std::string& name) { return importer.check_file(fd, name); });
  if (f) return f;
  f = with_each(files, [&](int fd, const std::string& name) { return importer.import_file(fd, name); });
  if (!f) f = importer.finish();
  if (f) importer.wind_up();
  return f;
}

struct Arguments {  // options as they were given
  std::vector<std::string> files;
  std::string table;
  tool::FileArguments file;
  std::uint64_t timeout_s = 600;
  bool no_durable = false, quiet = false;
};

void declare_syntax(cli::CommandLine& line, tool::FileArguments& w, loading::FileOptions& o) {
  line.choice("--input-format", &w.input_format, "default: by the file's name or content", {"csv", "tsv", "json"});
  line.choice("--dialect", &w.dialect, "the program that wrote the file; default: detected",
              {std::begin(loading::kDialectNames), std::end(loading::kDialectNames)});
  line.any_text("--encoding", &o.encoding, "such as windows-1252, or binary (UTF-8, or by the byte order mark)",
                "NAME");
  const auto text = [&](const char* names, std::optional<std::string>& value, const char* meta, const char* help) {
    const auto take = [&value](const std::string& given) {
      value = given;
      return std::string();
    };
    line.value(names, take, help, meta);
  };
  line.let_last_value_win(true);
  text("--delimiter", w.delimiter, "CHAR", "CSV field separator; \\t = tab (detected)");
  text("--quote", w.quote, "CHAR", "CSV quote character; empty = none");
  text("--null", w.null, "TEXT", "unquoted text that means null (CSV: the empty field)");
  text("--fields-terminated-by", w.fields_terminated_by, "TEXT", "as in MySQL's LOAD DATA (\\t)");
  text("--fields-enclosed-by,--fields-optionally-enclosed-by", w.fields_enclosed_by, "CHAR", "as in LOAD DATA (none)");
  text("--fields-escaped-by", w.fields_escaped_by, "CHAR", "as in LOAD DATA (a backslash)");
  text("--lines-terminated-by", w.lines_terminated_by, "TEXT", "as in LOAD DATA (\\n)");
  line.let_last_value_win(false);
  line.flag("--one-line", &o.one_line, "CSV values contain no line ends: each line is a row");
  line.any_text("--comment", &w.comment, "lines that begin with it are skipped (none)", "CHAR");
  line.number("--skip,--ignore-lines", &o.skip_lines, "lines to skip at the start of each file");
  line.flag("--from-rejects", &o.rejects, "the files were written by --rejects: import their rows");
}

void declare_values(cli::CommandLine& line, tool::FileArguments& w, loading::FileOptions& o) {
  line.flag("--header", &o.fields.header, "the first record of each file names the columns");
  line.flag("--no-header", &o.fields.no_header, "the first record of each file is a row");
  line.choice("--repeated-headers", &w.repeated_headers, "later records that equal the header", {"skip", "keep"});
  line.any_text("--columns", &w.columns, "columns of the fields, in order; - = none; default: all", "LIST");
  line.list("--ignore-columns,--skip-columns", &w.ignored, "fields to leave out, by name or number", "LIST");
  line.list("--rename", &w.renamed, "the column of a field, by its name or number; may be repeated", "FIELD=COLUMN");
  line.flag("--missing-ai-column", &o.fields.without_auto_increment,
            "rows have no field for the AUTO_INCREMENT column");
  line.choice("--binary", &w.binary, "values of binary columns: as 0x00ff, or their bytes", {"hex", "raw"});
  line.choice("--decimal", &w.decimal, "the decimal sign (detected)", {"point", "comma"});
  line.action(
      "--decimal-comma", [&w] { w.decimal = "comma"; }, "the same as --decimal=comma");
  line.choice("--date-order", &w.date_order, "of dates like 01/02/2026 (detected)", {"dmy", "mdy"});
  line.any_text("--time-zone", &w.time_zone, "of times without an offset, and of DATETIME columns", "ZONE");
}

void declare(cli::CommandLine& line, cli::Tool& tool, Arguments& w, tool::ImportOptions& o) {
  line.any_text("-t,--table", &w.table, "the table", "NAME");
  declare_syntax(line, w.file, o.files);
  declare_values(line, w.file, o.files);
  line.number("--max-rows", &o.max_rows, "read at most this many rows of each file (all)");
  line.flag("--no-foreign-key-checks", &o.load.without_foreign_keys, "do not look for the parents of rows");
  line.flag("--replace", &o.load.replace, "replace rows that already exist");
  line.flag("--ignore-existing", &o.ignore_existing, "keep existing rows that have other values");
  line.any_text("--rejects", &o.rejects_path, "write rejected rows here: file, line, reason, row", "FILE");
  line.number("--max-rejects", &o.max_rejects, "stop when more rows than this were rejected (0)");
  line.number_between("--batch", &o.load.batch_rows, "rows in a transaction (32)", "N", 1, 1000);
  line.number_between("--inflight", &o.load.inflight, "transactions in flight (64)", "N", 1, limits::kClientWritesMax);
  line.flag("--durable", &o.load.durable, "wait for the disks with each batch, not only at the end");
  line.flag("--no-durable", &w.no_durable, "do not wait for the disks at the end");
  line.flag("--keep-record", &o.keeps_record, "if rows get new keys, refuse a repetition after a success, too");
  line.number("--timeout", &w.timeout_s,
              "stop after this long without progress because of a temporary error (600); 0 = never", "SECONDS");
  line.flag("--dry-run", &o.dry_run, "check the syntax and the types of all rows, change nothing");
  line.flag("--quiet", &w.quiet, "no progress");
  line.any_text("-c,--connectstring,--ndb-connectstring", &tool.connectstring,
                "management servers: host[:port][,host[:port]...]", "STRING");
  cli::declare_search_path(line);
  line.choice("--format", &tool.format_word, "how the result is printed; csv and tsv mean --input-format",
              {"table", "json", "csv", "tsv"});
  line.list("FILE", &w.files, "files to read; none, or -: standard input", "");
}

// Combines the options; returns an error sentence when they do not fit together.
std::string interpret(cli::Tool& tool, Arguments& w, tool::ImportOptions& o) {
  if (w.table.empty()) return "--table is missing; see 'ndb-import --help'";
  if (o.load.replace && o.ignore_existing) return "--replace and --ignore-existing exclude each other";
  if (o.load.durable && w.no_durable) return "--durable and --no-durable exclude each other";
  o.load.syncs = !w.no_durable;
  std::string& format = w.file.input_format;
  if (tool.format_word == "csv" || tool.format_word == "tsv") {
    if (!format.empty() && format != tool.format_word) return "--format and --input-format name different formats";
    format = std::exchange(tool.format_word, "table");
  }
  if (std::string wrong = tool::interpret_file_arguments(w.file, &o.files); !wrong.empty()) return wrong;
  o.load.patience = static_cast<Time>(std::min<std::uint64_t>(w.timeout_s, 1u << 30)) * kSecond;
  for (const std::string& name : w.files.empty() ? std::vector<std::string>{"-"} : w.files) {
    std::error_code unused;
    if (std::filesystem::is_regular_file(o.rejects_path, unused) &&
        std::filesystem::equivalent(name == "-" ? "/dev/stdin" : name, o.rejects_path, unused))
      return "--rejects would overwrite the input '" + o.rejects_path + "'";
  }
  return {};
}

// The bytes of all files; 0: not known.
Result<std::uint64_t> count_bytes(const std::vector<std::string>& files) {
  std::uint64_t bytes = 0;
  for (const std::string& f : files) {
    if (f == "-") continue;
    std::error_code error;
    if (std::filesystem::is_regular_file(f, error)) bytes += std::filesystem::file_size(f, error);
    if (error) return os::os_failure("read", f, error.value());
  }
  return bytes;
}

int run(int argc, char** argv) {
  cli::Tool tool("ndb-import");
  cli::CommandLine line({"ndb-import", "rows from text files into a table", "ndb-import --table=orders orders.csv"});
  tool::ImportOptions o;
  Arguments w;
  declare(line, tool, w, o);
  if (const auto status = line.parse_with_ndb_options(&argc, &argv)) return *status;
  if (const std::string wrong = interpret(tool, w, o); !wrong.empty()) return tool.usage(wrong);
  if (w.files.empty()) w.files.push_back("-");
  const auto bytes = count_bytes(w.files);
  if (!bytes) return tool.fail(bytes.failure());
  auto servers = admin::find_connectstring(tool.connectstring);
  if (!servers) return tool.fail(servers.failure());
  auto options = admin::client_options(*servers);
  options.slots = static_cast<std::uint32_t>(o.load.inflight);
  const bool dry_run = o.dry_run;
  tool::Importer importer(std::move(options), std::move(o));
  if (Failure f = importer.open_table(w.table)) return tool.fail(cli::explained(tool, f));
  tool.on_interrupt("some rows may be stored; repeat the command, which continues, or refuses if it would double them");
  cli::Progress progress(w.table, "rows", w.quiet);
  importer.progress = [&](const tool::ImportCounts& n) {
    // The whole is guessed from the bytes that were read so far.
    const double share = *bytes > 0 ? static_cast<double>(n.bytes) / static_cast<double>(*bytes) : 0;
    const std::uint64_t whole = share > 0 ? static_cast<std::uint64_t>(static_cast<double>(n.read) / share) : 0;
    const Failure obstacle = importer.obstacle();
    const std::string doing = obstacle ? "waiting, because " + obstacle.sentence() + ";" : "importing";
    progress.update(n.imported + n.skipped + n.rejected, whole, doing);
  };
  const Time start = os::Loop::now();
  const Failure failure = import_files(importer, w.files);
  progress.finish();
  const double seconds = static_cast<double>(os::Loop::now() - start) / 1e9;
  const int status = report(tool, importer, seconds, dry_run, cli::explained(tool, failure));
  if (status != cli::kExitDone || cli::output_failed()) return status;
  const Failure kept = importer.forget();
  return kept ? tool.fail(kept) : status;
}

}  // namespace

int main(int argc, char** argv) {
  ndb::cli::report_lack_of_memory("ndb-import");
  cli::begin_output(argc, argv);
  return cli::end_output("ndb-import", run(argc, argv));
}
