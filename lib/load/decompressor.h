// Unpacks gzip and zstd piece by piece, in bounded memory. A file may hold several members or frames.
#pragma once
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::loading {

class Decompressor {
 public:
  // By the first four bytes of a file; null: it is not compressed in one of these formats.
  static std::unique_ptr<Decompressor> make(Bytes start);
  virtual ~Decompressor() = default;
  virtual const char* name() const = 0;
  // Takes bytes from the front of *in, and appends at most `most`. It may have more to give although *in is empty.
  virtual Failure unpack(Bytes* in, std::size_t most, std::string* out) = 0;
  bool complete() const { return complete_; }  // the input may end here

 protected:
  bool complete_ = false;
};

// What to do with a file that begins like this and is no text, such as a workbook; empty: it may be text.
std::string advice_for_binary_file(Bytes start);

}  // namespace ndb::loading
