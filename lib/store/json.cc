// Recognises JSON (RFC 8259) without building anything.
#include "base/utf8.h"
#include "store/domain.h"

namespace ndb::store {

namespace {

class JsonChecker {
 public:
  explicit JsonChecker(Bytes text) : rest_(text) {}
  bool whole() { return value(0) && rest_.empty(); }

 private:
  bool take(Bytes word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  bool take_one_of(Bytes signs) {
    if (rest_.empty() || signs.find(rest_.front()) == Bytes::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }
  bool take_run_of(Bytes signs) {
    const std::size_t n = std::min(rest_.find_first_not_of(signs), rest_.size());
    rest_.remove_prefix(n);
    return n > 0;
  }
  void skip_space() { take_run_of(" \t\n\r"); }
  bool digits() { return take_run_of("0123456789"); }

  // With the white space around it.
  bool value(std::size_t depth) {
    skip_space();
    const bool valid = take("\"")  ? string()
                       : take("[") ? items(depth + 1, "]")
                       : take("{") ? items(depth + 1, "}")
                                   : take("true") || take("false") || take("null") || number();
    skip_space();
    return valid;
  }

  bool items(std::size_t depth, Bytes end) {
    if (depth > kJsonDepthMax) return false;
    skip_space();
    if (take(end)) return true;
    do {
      if ((end == "}" && !name()) || !value(depth)) return false;
    } while (take(","));
    return take(end);
  }

  bool name() {
    skip_space();
    if (!take("\"") || !string()) return false;
    skip_space();
    return take(":");
  }

  bool string() {
    while (!rest_.empty()) {
      const auto c = static_cast<unsigned char>(rest_.front());
      const std::size_t bytes = code_point_bytes(rest_);
      if (c < 0x20 || bytes == 0) return false;
      rest_.remove_prefix(bytes);
      if (c == '"') return true;
      if (c == '\\' && !escape()) return false;
    }
    return false;
  }

  bool escape() {
    if (!take("u")) return take_one_of("\"\\/bfnrt");
    for (int i = 0; i < 4; i++) {
      if (!take_one_of("0123456789abcdefABCDEF")) return false;
    }
    return true;
  }

  bool number() {
    take("-");
    if (!take("0") && !digits()) return false;
    if (take(".") && !digits()) return false;
    if (!take_one_of("eE")) return true;
    take_one_of("+-");
    return digits();
  }

  Bytes rest_;
};

}  // namespace

bool is_json(Bytes text) { return JsonChecker(text).whole(); }

}  // namespace ndb::store
