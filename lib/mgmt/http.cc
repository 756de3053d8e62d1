#include "mgmt/http.h"

#include <algorithm>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

#include "base/text.h"
#include "env/limits.h"

namespace ndb::mgmt {

namespace http = boost::beast::http;

void HttpReader::feed(Bytes bytes) {
  if (!broken_) buffer_.append(bytes);
}

HttpReader::Got HttpReader::next(HttpRequest* request, int* status) {
  if (broken_) return Got::nothing;
  buffer_.erase(0, std::min(buffer_.find_first_not_of("\r\n"), buffer_.size()));
  http::request_parser<http::empty_body> parser;
  parser.header_limit(limits::kWebRequestBytesMax);
  boost::beast::error_code error;
  const std::size_t used = parser.put(boost::asio::buffer(buffer_), error);
  const bool is_unfinished = error == http::error::need_more || error == http::error::header_limit;
  if (is_unfinished && buffer_.size() <= limits::kWebRequestBytesMax) return Got::nothing;
  const auto& message = parser.get();
  std::string_view target = message.target();
  if (target.starts_with("http://")) target.remove_prefix(std::min(target.find('/', 7), target.size()));
  *status = 0;
  if (!parser.is_done()) *status = 413;  // it has a body
  if (error || !target.starts_with('/')) *status = 400;
  if (is_unfinished) *status = 431;
  if (*status != 0) {
    broken_ = true;
    buffer_.clear();
    return Got::broken;
  }
  *request = {.method = message.method_string(),
              .path = std::string(target.substr(0, target.find_first_of("?#"))),
              .accept = message[http::field::accept],
              .close = message.version() == 10 || !parser.keep_alive()};
  buffer_.erase(0, used);
  return Got::request;
}

std::string http_bytes(const HttpAnswer& a, bool close, bool head_only) {
  std::string s = fmt::format("HTTP/1.1 {} ", a.status);
  s.append(http::obsolete_reason(static_cast<http::status>(a.status))).append("\r\nContent-Type: ").append(a.type);
  s.append("\r\nContent-Length: ").append(std::to_string(a.body.size()));
  if (a.status == 405) s.append("\r\nAllow: GET, HEAD");
  s.append("\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff");
  s.append("\r\nContent-Security-Policy: default-src 'none'; style-src 'unsafe-inline'");
  if (close) s.append("\r\nConnection: close");
  s.append("\r\n\r\n");
  if (!head_only) s.append(a.body);
  return s;
}

}  // namespace ndb::mgmt
