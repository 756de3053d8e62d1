// Rows as JSON objects whose members are named like columns: one behind the other (JSON Lines), in an array, or in the
// "rows" of what ndb-sql prints. A value is a string, a number, true (1), false (0), null, or {"bytes": "0x..."} for
// text that is not UTF-8. Text that is not JSON ends reading (State::broken).
#pragma once
#include "load/records.h"

namespace ndb::loading {

// Walks through JSON that may not be there yet to its end; Boost.JSON reads the values. Each function skips blanks
// first, and says false when the text has ended (why() is empty) or is not JSON.
class JsonScanner {
 public:
  void begin(Bytes input, std::size_t at);
  std::size_t at() const { return at_; }
  void go_back(std::size_t at) { begin(input_, at); }  // the texts so far become invalid
  Bytes since(std::size_t at) const { return input_.substr(at, at_ - at); }
  const std::string& why() const { return why_; }

  char peek();  // the next character; 0: the text has ended
  bool take(char c);
  bool text(Bytes* t);  // the view is valid until begin()
  bool skip();
  bool fail(const char* why);

 private:
  bool parse_value(std::string* strings);  // appends its strings, unless that is null
  Bytes input_;
  std::size_t at_ = 0;
  std::string why_;
  std::string unescaped_;
};

class JsonReader final : public RecordReader {
 public:
  explicit JsonReader(bool results = true) : results_(results) {}  // false: every object is a row
  State next(Bytes input, bool last, Record* r, std::size_t* consumed) override;

 private:
  // Where reading is: outside of everything, among the members of what ndb-sql prints, in an array of rows.
  enum class Place : std::uint8_t { top, result, rows };
  bool step(Record* r);
  bool step_top(Record* r);
  bool step_result();
  bool row(Record* r);
  bool value(Bytes name, TextField* f);

  bool results_;
  Place place_ = Place::top;
  bool in_result_ = false;  // the array is that of a result
  bool first_ = true;       // nothing stands in the array or the result yet
  JsonScanner scan_;
  JsonScanner inner_;  // of an object that is a value
};

// Appends a value that reads back as this text.
void put_json(std::string* out, Bytes text);

}  // namespace ndb::loading
