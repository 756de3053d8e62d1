// ndb_select_all and ndb_select_count: rows in NDB's layout.
#include <algorithm>

#include "base/text.h"
#include "admin/status.h"
#include "client/reads/index_range.h"
#include "client/side_table.h"
#include "compat/layout.h"
#include "meta/declared.h"
#include "programs.h"
#include "store/sort_order.h"
#include "store/text.h"

namespace ndb::cli {
namespace {

class Selection {
 public:
  Selection(client::Cluster& cluster, const client::Table& table) : cluster_(cluster), table_(table) {
    style_.hex_integers = ndb_arguments().flag("useHexFormat");
    if (!ndb_arguments().flag("nodata")) columns_ = declared_columns(table.definition());
  }

  void print_header() const {
    std::string line;
    for (const std::string& name : table_.definition().names(columns_)) line += (line.empty() ? "" : delimiter_) + name;
    print(line + "\n");
  }

  Failure print_scan(client::ScanOptions options) {
    return each_row(std::move(options), [&](Bytes image) { return print_row(image); });
  }

  // For a key without an ordered index. All rows are held in memory.
  Failure print_sorted(const std::vector<std::uint16_t>& key, bool descending) {
    meta::OrderedIndex index;
    for (const std::uint16_t column : key) index.parts.push_back({.column = column});
    const store::SortOrder order(index, table_.shape());
    std::vector<std::pair<std::string, std::string>> rows;
    store::SortBuffer buffer;
    if (Failure f = each_row(
            {}, [&](Bytes image) { return rows.emplace_back(order.sort_key(image, buffer), image), Failure{}; }))
      return f;
    std::ranges::sort(rows);
    if (descending) std::ranges::reverse(rows);
    for (const auto& [sort_key, image] : rows) {
      if (Failure f = print_row(image)) return f;
    }
    return {};
  }

  std::uint64_t printed() const { return printed_; }

 private:
  Failure each_row(client::ScanOptions options, const std::function<Failure(Bytes)>& take) {
    auto scan = cluster_.scan(table_, std::move(options));
    for (Bytes image;;) {
      const auto more = scan ? scan->next(&image) : scan.failure();
      if (!more || !*more) return more.failure();
      if (Failure f = take(image)) return f;
    }
  }

  Failure print_row(Bytes image) {
    std::string line;
    for (std::size_t c = 0; c < columns_.size(); c++) {
      const meta::Column& column = table_.definition().columns[columns_[c]];
      const store::Value value = table_.shape().get(image, columns_[c]);
      std::string text;
      if (value.reference) {
        if (Failure f = client::SideTable(cluster_, table_).read(value, [&](Bytes piece) { text += piece; })) return f;
      } else if (!value.is_null()) {
        store::value_to_text(column, value, &text);
      }
      if (c != 0) line += delimiter_;
      line += compat::value_layout(column, value.is_null() ? std::nullopt : std::optional<Bytes>(text), style_);
    }
    print(line + "\n");
    printed_++;
    return {};
  }

  client::Cluster& cluster_;
  const client::Table& table_;
  std::vector<std::uint16_t> columns_;
  compat::ValueStyle style_;
  const std::string delimiter_ = ndb_arguments().text("delimiter", "\t");
  std::uint64_t printed_ = 0;
};

// An ordered index, else the primary key or a unique index of that name.
std::optional<compat::IndexListing> index_named(const meta::Table& table, const std::string& name) {
  std::vector<compat::IndexListing> all = compat::indexes_of(table);
  all.push_back({"PRIMARY", true, table.primary_key});
  for (const compat::IndexListing& index : all) {
    if (same_name(index.name, name) || same_name(index.name, name + "$unique")) return index;
  }
  return std::nullopt;
}

int say_wrong(const std::string& sentence) { return print_line(" " + sentence), kExitUsage; }

}  // namespace

int run_select_all(Tool& tool, client::Cluster& cluster) {
  const compat::Arguments& a = ndb_arguments();
  const std::vector<std::string> names = a.operands();
  const auto table = named_table(cluster, names[0]);
  if (table.error() == Error::no_such_table) return say_wrong("Table " + names[0] + " does not exist!");
  if (!table) return tool.fail(table.failure());
  const auto index = names.size() > 1 ? index_named(table->definition(), names[1]) : std::nullopt;
  if (names.size() > 1 && !index) return say_wrong("Index " + names[1] + " does not exist!");
  if (a.flag("order") && !index) return say_wrong("Order flag given without an index");
  if (a.flag("descending") && !a.flag("order")) return say_wrong("Descending flag given without order flag");
  Selection selection(cluster, *table);
  if (a.flag("header", true)) selection.print_header();
  client::ScanOptions options;
  if (a.flag("order") && !index->unique) {
    options.range.emplace().index = index->id;
    options.range->descending = a.flag("descending");
  }
  const Failure f = a.flag("order") && index->unique ? selection.print_sorted(index->columns, a.flag("descending"))
                                                     : selection.print_scan(std::move(options));
  if (f) return tool.fail(explained(tool, f));
  print_line(fmt::format("{} rows returned", selection.printed()));
  return kExitDone;
}

int run_select_count(Tool& tool, client::Cluster& cluster) {
  for (const std::string& name : ndb_arguments().operands()) {
    const auto table = named_table(cluster, name);
    const auto count = table ? cluster.count(*table) : table.failure();
    if (!count && count.error() != Error::no_such_table) return tool.fail(explained(tool, count.failure()));
    print_line(count ? fmt::format("{} records in table {}", *count, name) : " Table " + name + " does not exist!");
  }
  return kExitDone;
}

}  // namespace ndb::cli
