// The lines that ndb-changes prints; ndb-changes(1) describes them.
#pragma once
#include <map>
#include <string>

#include "feed/batch.h"
#include "meta/catalog.h"
#include "meta/numbering.h"
#include "row_lines.h"

namespace ndb::changes {

class Printer {
 public:
  Printer(bool json, bool before) : json_(json), before_(before) {}  // on standard output

  void start(const meta::Catalog& now, const feed::Batch& first, const std::vector<std::string>& tables,
             const std::map<std::string, Epoch>& positions);
  bool has_events() const { return has_events_; }
  void event(const feed::Event& e);
  void set_numbering(meta::Numbering numbering);  // for the lines `start` and `epoch`
  void begin_batch(std::uint64_t time_ms, Epoch durable) { time_ms_ = time_ms, durable_ = durable; }
  void databases(const meta::Databases& now, Epoch epoch);  // those that differ from the last ones
  Failure change(const feed::Change& c, bool current);      // current: the table still has the name of this definition
  void end_of_epoch(Epoch epoch);                           // flushes

 private:
  void schema_change(const feed::Change& c);
  void database_line(const char* operation, const meta::Database& d, Epoch epoch);
  void begin_line(const feed::Change& c);
  void row(const feed::Change& c);

  const bool json_, before_;
  bool has_events_ = false;
  std::map<std::string, TableId> newest_;  // by name
  meta::Databases databases_;
  std::map<TableId, std::optional<RowLines>> row_lines_;
  RowLines* last_lines_ = nullptr;
  Output output_;
  std::string out_;        // lines that follow those in output_
  std::string numbering_;  // as members of an object; empty: all numbers
  Epoch marked_ = 0, durable_ = 0;
  std::uint64_t time_ms_ = 0;  // of all rows of the batch, as for every other reader
};

}  // namespace ndb::changes
