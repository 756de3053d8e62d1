// The lines that ndb-changes prints; ndb-changes(1) describes them.
#pragma once
#include <map>
#include <string>

#include "feed/batch.h"

namespace ndb::changes {

class Printer {
 public:
  Printer(bool json, bool before) : json_(json), before_(before) {}

  void start(std::uint64_t cluster, Epoch after, const std::vector<std::string>& tables,
             const std::vector<std::string>& follows);
  // `current`: an epoch at which the table still had the name of this definition; 0 = none is known.
  Failure change(const feed::Change& c, Epoch current);
  void end_of_epoch(Epoch epoch, std::uint64_t time_ms, Epoch durable);  // flushes

 private:
  void schema_change(const feed::Change& c);
  void begin_line(const feed::Change& c);
  void put_key(const feed::Change& c);
  void put_row(const char* name, const feed::Table& t, Bytes image);
  void put_value(const meta::Column& column, const store::Value& v, bool first);
  void write();

  const bool json_, before_;
  std::map<std::string, TableId> newest_;  // by name
  std::string out_, text_;
  Epoch marked_ = 0;
  std::uint64_t marked_ms_ = 0;
};

}  // namespace ndb::changes
