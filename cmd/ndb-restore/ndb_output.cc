#include "ndb_output.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "cli/ndb_names.h"
#include "cli/output.h"
#include "compat/option_file.h"
#include "meta/declared.h"

namespace ndb::restore {

void print_info(const std::string& message) {
  const compat::Arguments& a = cli::ndb_arguments();
  if (cli::ndb_name() == nullptr || a.number("verbose", 1) == 0) return;
  cli::print_line((a.flag("timestamp-printouts", true) ? cli::ndb_time() + " " : "") +
                  (a.flag("show-log-level", true) ? "INFO: " : "") + message);
}

std::string internal_name(const Restored& table) {
  const std::size_t dot = table.from.find('.');
  return dot == std::string::npos ? "main/def/" + table.from
                                  : table.from.substr(0, dot) + "/def/" + table.from.substr(dot + 1);
}

bool wants_ndb_rows() {
  const auto keys = {"tab",
                     "hex",
                     "fields-terminated-by",
                     "fields-enclosed-by",
                     "fields-optionally-enclosed-by",
                     "lines-terminated-by",
                     "print"};
  return cli::ndb_name() != nullptr ||
         std::ranges::any_of(keys, [](auto key) { return cli::ndb_arguments().flag(key); });
}

Failure RowPrinter::open(const std::map<std::uint32_t, Restored>& tables, const Definitions& definitions) {
  const compat::Arguments& a = cli::ndb_arguments();
  style_ = {.null = "\\N", .string_quote = "", .hex_binary = a.flag("hex")};
  separator_ = compat::unescape_option(a.text("fields-terminated-by", "\t"));
  line_end_ = compat::unescape_option(a.text("lines-terminated-by", "\n"));
  quote_ = compat::unescape_option(a.text("fields-enclosed-by"));
  string_quote_ = compat::unescape_option(a.text("fields-optionally-enclosed-by", quote_));
  std::set<std::string> paths;
  for (const auto& [id, table] : tables) {
    Output& output = outputs_[table.from];
    output.columns = as_declared(definitions.at(id)).columns;
    if (!a.has("tab")) continue;
    std::string name = table.from.substr(table.from.find('.') + 1);
    std::ranges::replace(name, '/', '_');
    output.path = a.text("tab") + "/" + name + ".txt";
    if (!paths.insert(output.path).second)
      return {Error::bad_definition, "two tables would be printed into '" + output.path + "'; use --include-databases"};
  }
  for (const std::string& path : paths) {
    if (Failure f = a.flag("append") ? os::append_file(path, {}) : os::write_file_atomically(path, {})) return f;
  }
  return {};
}

Failure RowPrinter::print(const Restored& table, const std::vector<loading::TextField>& fields) {
  constexpr std::size_t kWriteBytes = 1 << 16;
  const Output& output = outputs_.at(table.from);
  if (Failure f = &output != current_ || unwritten_.size() >= kWriteBytes ? finish() : Failure{}) return f;
  if (&output != current_) print_info("Processing data in table: " + internal_name(table));
  current_ = &output;
  for (std::size_t i = 0; i < fields.size(); i++) {
    const meta::Column& column = output.columns.at(i);
    const bool null = fields[i].kind == loading::TextField::Kind::null;
    const std::string quote = null ? "" : column.type <= meta::Type::decimal ? quote_ : string_quote_;
    unwritten_.append(quote)
        .append(compat::value_layout(column, null ? std::nullopt : std::optional(fields[i].text), style_))
        .append(quote);
    unwritten_ += i + 1 < fields.size() ? separator_ : line_end_;
  }
  return {};
}

Failure RowPrinter::finish() {
  const std::string text = std::exchange(unwritten_, {});
  if (current_ == nullptr) return {};
  if (!current_->path.empty()) return os::append_file(current_->path, text);
  cli::print(text);
  return {};
}

}  // namespace ndb::restore
