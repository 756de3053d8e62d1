// The table of errors: a number, an exit status for tools, whether a retry may help, and a sentence. An error exists
// only if a caller can act on it. `Failure` adds the subject in words.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace ndb {

enum class Error : std::uint16_t {
#define NDB_ERROR(name, number, exit_status, temporary, sentence) name = number,
#include "base/errors.def"
#undef NDB_ERROR
};

struct ErrorInfo {
  Error error;
  std::string_view name;
  int exit_status;  // ndb(7)
  bool temporary;
  std::string_view sentence;
};

// Unknown numbers (a newer peer) give the entry of Error::internal.
const ErrorInfo& error_info(Error e) noexcept;
inline bool is_temporary(Error e) noexcept { return error_info(e).temporary; }

// An error with its own text; `text` empty = the table's sentence.
struct Failure {
  Error error = Error::ok;
  std::string text;
  explicit operator bool() const noexcept { return error != Error::ok; }
  std::string sentence() const { return text.empty() ? std::string(error_info(error).sentence) : text; }
};

// A value or a failure. (The installed headers are C++20, which has no std::expected.)
// Making a failure from Error::ok fails a check, and so does reading the value of a failure.
template <class T>
class Result {
 public:
  Result(T v) : value_(std::move(v)) {}                             // NOLINT: implicit on purpose
  Result(Failure f) : failure_(std::move(f)) { NDB_CHECK(!ok()); }  // NOLINT
  Result(Error e, std::string text = {}) : failure_{e, std::move(text)} { NDB_CHECK(!ok()); }  // NOLINT
  bool ok() const noexcept { return failure_.error == Error::ok; }
  explicit operator bool() const noexcept { return ok(); }
  T& operator*() {
    NDB_CHECK(ok());
    return value_;
  }
  const T& operator*() const {
    NDB_CHECK(ok());
    return value_;
  }
  T* operator->() { return &**this; }
  const T* operator->() const { return &**this; }
  T value_or(T fallback = T{}) const { return ok() ? value_ : std::move(fallback); }
  const Failure& failure() const noexcept { return failure_; }
  Error error() const noexcept { return failure_.error; }

 private:
  T value_{};
  Failure failure_;
};

}  // namespace ndb
