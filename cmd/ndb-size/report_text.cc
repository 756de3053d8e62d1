#include "report_text.h"

#include <algorithm>

#include "base/text.h"
#include "connector/quoting.h"
#include "joined.h"
#include "text/json.h"

namespace ndb::sizing {
namespace {

double in_mebibytes(std::int64_t bytes) { return static_cast<double>(bytes) / kMebibyte; }

std::vector<std::string> lines_of_sizes(const Report& report) {
  std::vector<std::string> lines{fmt::format("{:>12} {:>10}  table", "rows", "MiB")};
  for (const TableReport& table : report.tables) {
    lines.push_back(fmt::format("{:>12} {:>10.1f}  {}", table.rows, in_mebibytes(table.bytes), table.name));
    if (!table.suits_disk) continue;
    lines.back() += fmt::format(" (STORAGE DISK leaves {:.1f} MiB)", in_mebibytes(table.bytes_with_disk));
  }
  lines.push_back(fmt::format("With {} data nodes and {} replicas, each has {:.1f} MiB.", report.target.nodes,
                              report.target.replicas, in_mebibytes(report.used_bytes)));
  lines.push_back(fmt::format("DataMemory={}M", report.data_memory / kMebibyte));
  if (std::ranges::any_of(report.tables, &TableReport::suits_disk)) {
    lines.push_back(
        fmt::format("With the marked tables on disk: DataMemory={}M", report.data_memory_with_disk / kMebibyte));
  }
  return lines;
}

std::string json_string(const std::string& plain) {
  std::string quoted;
  text::quote_json(&quoted, plain);
  return quoted;
}

template <class Item>
std::string json_array(const std::vector<Item>& items, std::string (*to_json)(const Item&)) {
  std::vector<std::string> values;
  for (const Item& item : items) values.push_back(to_json(item));
  return fmt::format("[{}]", joined(values));
}

std::string json_of_table(const TableReport& table) {
  return fmt::format(
      R"({{"name": {}, "rows": {}, "bytes": {}, "bytes_with_disk": {}, "disk": {}, "refused": {}, "changes": {}}})",
      json_string(table.name), table.rows, table.bytes, table.bytes_with_disk, table.suits_disk,
      json_array(table.refused, json_string), json_array(table.changes, json_string));
}

}  // namespace

std::string as_table(const Report& report) {
  std::vector<std::string> lines = lines_of_sizes(report);
  const auto add = [&](const std::string& label, const std::vector<std::string>& findings) {
    for (const std::string& finding : findings) lines.push_back(fmt::format("{}: {}", label, finding));
  };
  for (const TableReport& table : report.tables) add("refused: " + table.name, table.refused);
  for (const TableReport& table : report.tables) add("changes: " + table.name, table.changes);
  add("stays behind", report.stays_behind);
  add("not checked", report.unchecked);
  std::string all;
  for (const std::string& line : lines) all.append(connector::printable(line)).push_back('\n');
  return all;
}

// Scripts may search this text, so it keeps a blank behind each colon and comma, which text::Json does not write.
std::string as_json(const Report& report) {
  return fmt::format(R"({{"nodes": {}, "replicas": {}, "used_bytes": {}, "data_memory": {}, )"
                     R"("data_memory_with_disk": {}, "tables": {}, "stays_behind": {}, "unchecked": {}, "unread": {}}})"
                     "\n",
                     report.target.nodes, report.target.replicas, report.used_bytes, report.data_memory,
                     report.data_memory_with_disk, json_array(report.tables, json_of_table),
                     json_array(report.stays_behind, json_string), json_array(report.unchecked, json_string),
                     json_array(report.unread, json_string));
}

}  // namespace ndb::sizing
