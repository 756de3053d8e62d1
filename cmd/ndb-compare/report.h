// Findings go to standard output; notes, progress and the summary go to standard error.
#pragma once
#include <set>

#include "definition.h"
#include "program.h"
#include "row_search.h"
#include "text/json.h"

namespace ndb::compare {

class Report {
 public:
  explicit Report(const Options& options);

  void warn(std::string_view text);
  void note(std::string_view text);  // unless it is to be quiet
  void begin_object(const ObjectName& name, std::size_t number, std::size_t count);
  void show_rows_read(std::int64_t rows, std::int64_t estimated_rows);

  // The findings.
  void only_on(const ObjectName& name, Side side);
  void definitions(const ObjectName& name, const Both<Lines>& lines);
  void values(const ObjectName& name, const Both<WideInteger>& next);
  void rows(const ObjectName& name, const Both<std::int64_t>& counts);
  void row(const ObjectName& name, const RowDifference& difference);
  void more_rows(const ObjectName& name);
  void cannot_tell(const ObjectName& name, const std::string& reason);

  // An object counts once, in however many rounds it is compared.
  void count_table(const ObjectName& name, std::int64_t row_count) { table_rows_[name] = row_count; }
  void count_object(const ObjectName& name) { other_objects_.insert(name); }
  void summarize();

  bool differs(const ObjectName& name) const { return differing_.contains(name); }
  bool has_differences() const { return !differing_.empty(); }
  bool has_undecided() const { return undecided_count_ > 0; }

 private:
  void print_difference(const ObjectName& name, text::Json& object, const std::string& sentence,
                        const Lines& more = {});
  void print_finding(const ObjectName& name, text::Json& object, const std::string& sentence, const Lines& more = {});
  void show_progress(const std::string& text);
  void clear_progress() const;

  const Options& options_;
  const bool has_progress_line_;  // on a terminal
  std::chrono::steady_clock::time_point progress_at_ = std::chrono::steady_clock::now();
  std::string place_;  // "3 of 7: table shop.orders"
  std::set<ObjectName> differing_;
  std::size_t undecided_count_ = 0;
  std::map<ObjectName, std::int64_t> table_rows_;
  std::set<ObjectName> other_objects_;
};

}  // namespace ndb::compare
