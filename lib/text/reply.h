// Replies of the management protocol (docs/internals/PROTOCOL.md, section 1).
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "base/text.h"
#include "text/request.h"

namespace ndb::text {

class Reply {
 public:
  explicit Reply(std::string_view header) : text_(header) {  // empty: a part of another reply
    if (!text_.empty()) text_ += '\n';
  }
  Reply& key(std::string_view name, std::string_view value);  // line ends in the value become "; "
  template <class T>
  requires std::is_integral_v<T> Reply& key(std::string_view name, T value) {
    return key(name, std::string_view(std::to_string(value)));
  }
  Reply& ok() { return key("result", "Ok"); }
  Reply& failed(const Failure& failure);  // result: <number>-<text>
  Reply& line(std::string_view text);     // as it is

  // The reply's bytes. Without and with a bulk.
  std::string done() const { return text_ + "\n"; }
  std::string done_with(const Reply& more) const { return text_ + more.text_ + "\n"; }
  std::string done_json(std::string_view json) const { return with_bulk("application/json", "", json); }
  std::string done_text(std::string_view text) const { return with_bulk("text/plain", "", text); }
  std::string done_base64(std::string_view type, Bytes bytes) const;
  // The bulk and a line end have to follow.
  std::string before_bulk(std::string_view type, std::string_view encoding, std::size_t bytes) const;

 private:
  std::string with_bulk(std::string_view type, std::string_view encoding, std::string_view bulk) const;
  std::string text_;
};

std::string reply_header(const Request& request);  // "get config reply", for get config and get config_v2
std::string result_of(const Failure& failure);     // "Ok" or "<number>-<text>", one line

}  // namespace ndb::text
