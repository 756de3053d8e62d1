// A file of rows: which format it has, and its records one after the other.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/errors.h"
#include "load/csv.h"

namespace ndb::tool {

enum class InputFormat { csv, tsv, json };
std::optional<InputFormat> find_input_format(const std::string& word);

struct InputOptions {
  std::optional<InputFormat> format;  // else by the end of the file's name (.csv, .tsv, .json, .jsonl, .ndjson), else
                                      // JSON when the text begins like it, else CSV
  loading::CsvOptions csv;            // `comment` counts for TSV, too
  std::uint64_t skip_lines = 0;
};

class Input {
 public:
  using State = loading::RecordReader::State;

  // REQUIRES: `fd` stays open. `before_read` is called each time when the buffer is empty.
  Input(int fd, std::string name, const InputOptions& o, std::function<Failure()> before_read);
  const std::string& name() const { return name_; }
  // The next record, valid until the next call; State::more = the file has ended.
  Result<State> next(loading::Record* r);
  const std::string& problem() const { return reader_->problem(); }
  bool csv() const { return options_.format == InputFormat::csv; }
  // The last record has no line end, although all others have one: the file may be truncated.
  bool perhaps_cut() const {
    return last_ && options_.format != InputFormat::json && !buffer_.empty() && buffer_.back() != '\n';
  }
  std::uint64_t bytes() const { return bytes_; }  // read so far

 private:
  bool open_reader();
  Failure read();
  Failure read_more();

  int fd_;
  std::string name_;
  InputOptions options_;
  std::function<Failure()> before_read_;
  std::unique_ptr<loading::RecordReader> reader_;  // as soon as the format is known
  std::string buffer_;
  std::size_t begin_ = 0;  // what lies before it was given out
  std::uint64_t skipped_ = 0;
  std::uint64_t bytes_ = 0;
  bool last_ = false;
};

// Whether this character stands in a regular file, from its present position on; that position is the same afterwards.
// Other files cannot be read twice: no.
Result<bool> holds_character(int fd, const std::string& name, char c);

}  // namespace ndb::tool
