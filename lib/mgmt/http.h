// Requests of browsers and monitoring systems, and the answers: as much of HTTP/1.1 as a server needs that shows pages
// and takes nothing.
//
// Promises: bytes may be cut anywhere; requests come out whole and in order; memory is bounded by
// limits::kWebRequestBytesMax. After `broken` nothing more can be read, and the connection must be closed.
#pragma once
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace ndb::mgmt {

struct HttpRequest {
  std::string method, path;  // the path without what follows a '?'
  std::string accept;        // which formats the caller prefers
  bool close = false;        // it wants no further answer on this connection
};

class HttpReader {
 public:
  enum class Got {
    nothing,  // the bytes so far hold no whole request
    request,
    broken,  // *status says why
  };
  void feed(Bytes bytes);
  Got next(HttpRequest* request, int* status);
  std::size_t unread() const { return buffer_.size(); }

 private:
  std::string buffer_;
  bool broken_ = false;
};

struct HttpAnswer {
  int status = 200;
  std::string_view type = "text/plain; charset=utf-8";
  std::string body;
};
// `head_only`: the request's method was HEAD.
std::string http_bytes(const HttpAnswer& answer, bool close, bool head_only = false);

}  // namespace ndb::mgmt
