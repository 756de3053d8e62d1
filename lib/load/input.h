// A file of rows: how it is written, and its records one after the other.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "load/layout.h"
#include "load/rejects.h"
#include "load/text_source.h"

namespace ndb::loading {

inline constexpr std::size_t kRecordBytesMax = std::size_t{64} << 20;

class Input {
 public:
  using State = RecordReader::State;

  // REQUIRES: `fd` stays open, and the options outlive the input. `before_read` is called before a read that may block.
  Input(int fd, std::string name, const FileOptions& o, std::function<Failure()> before_read = {});
  // Reads the beginning of the file, and detects its layout. A pipe that pauses is judged by what has arrived.
  Failure open(const meta::Table& table);
  // The next record, valid until the next call; State::more = the file has ended. REQUIRES: open().
  Result<State> next(Record* r);
  // Shows the following records that have been read from the file already, and leaves them for next().
  void peek(const std::function<void(const Record&)>& see) const;

  const std::string& name() const { return name_; }
  const Layout& layout() const { return layout_; }
  Assumptions& assumed() { return assumed_; }
  const std::string& problem() const { return reader_->problem(); }
  // False: the last record is UTF-8, has no word for null, and no quote or backslash whose meaning is in doubt. One
  // search answers this for a whole piece of the file, so ordinary rows cost no inspection.
  bool may_be_ambiguous() const { return may_be_ambiguous_; }
  // The last record has no line end, although all others have one: the file may be truncated.
  bool perhaps_cut() const;
  std::uint64_t bytes() const { return source_.bytes(); }       // read so far
  bool uses_charset() const { return source_.uses_charset(); }  // the text is converted from FileOptions::encoding

 private:
  Bytes unread() const { return Bytes(buffer_).substr(begin_); }
  Failure read();
  Failure read_more();
  Failure skip_lines(std::uint64_t lines, Bytes line_end);
  Failure read_sample();
  void inspect(Bytes text);

  std::string name_;
  const FileOptions& options_;
  Assumptions assumed_;
  TextSource source_;
  RejectsReader rejects_;
  std::string rejects_text_;
  Layout layout_;
  std::unique_ptr<RecordReader> reader_;
  std::string buffer_;
  std::size_t begin_ = 0;  // what lies before it was given out
  std::uint64_t skipped_ = 0;
  bool plain_tsv_ = false;  // a TsvReader reads it
  bool inspected_ = false, may_be_ambiguous_ = false;
};

}  // namespace ndb::loading
