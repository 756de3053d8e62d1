// How results of SQL statements are printed: a table for people; CSV, TSV and JSON for programs. What these three hold,
// ndb-import reads back as the same values (docs/internals/FORMATS.md, section 10).
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "sql/session.h"

namespace ndb::tool {

class Printer : public sql::Sink {
 public:
  // After each statement, whether it returned rows or not.
  virtual void statement_done(std::int64_t changes) = 0;
  virtual void statement_failed() {}
  void warning(const std::string& text) override { warnings.push_back(text); }
  void repeats(const Failure& why) override {
    if (on_repeat) on_repeat(why);
  }

  std::function<void(const Failure&)> on_repeat;
  std::vector<std::string> warnings;  // that nobody has printed yet
};

// "table", "csv", "tsv" or "json"; null: another word.
std::unique_ptr<Printer> make_printer(const std::string& format);

}  // namespace ndb::tool
