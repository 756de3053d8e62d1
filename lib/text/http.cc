#include "text/http.h"

#include <algorithm>

#include "base/text.h"
#include "env/limits.h"

namespace ndb::text {

namespace {

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 413:
      return "Content Too Large";
    case 431:
      return "Request Header Fields Too Large";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "Service Unavailable";
  }
}

// "GET /metrics?x=1 HTTP/1.1". The status when it is wrong, else 0.
int parse_first_line(std::string_view line, HttpRequest* r) {
  const std::vector<std::string_view> words = split_words(line, " ");
  if (words.size() != 3 || !words[2].starts_with("HTTP/")) return 400;
  if (!words[2].starts_with("HTTP/1.")) return 505;
  std::string_view target = words[1];
  if (target.starts_with("http://")) target.remove_prefix(std::min(target.find('/', 7), target.size()));
  if (!target.starts_with('/')) return 400;
  r->method = words[0];
  r->path = target.substr(0, target.find_first_of("?#"));
  r->close = words[2] == "HTTP/1.0";
  return 0;
}

int parse_header(std::string_view line, HttpRequest* r) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || colon == 0) return 400;
  const std::string_view name = line.substr(0, colon), value = trim(line.substr(colon + 1));
  if (same_name(name, "Accept")) r->accept = value;
  if (same_name(name, "Connection") && same_name(value, "close")) r->close = true;
  if (same_name(name, "Transfer-Encoding")) return 413;
  if (same_name(name, "Content-Length") && value != "0") return 413;
  return 0;
}

}  // namespace

void HttpReader::feed(Bytes bytes) {
  if (!broken_) buffer_.append(bytes);
}

HttpReader::Got HttpReader::next(HttpRequest* request, int* status) {
  if (broken_) return Got::nothing;
  buffer_.erase(0, std::min(buffer_.find_first_not_of("\r\n"), buffer_.size()));
  // An empty line ends the request; its line ends may lack their '\r'.
  const std::size_t crlf = buffer_.find("\n\r\n"), lf = buffer_.find("\n\n");
  const std::size_t end = std::min(crlf, lf);
  *status = end == std::string::npos || end > limits::kWebRequestBytesMax ? 431 : 0;
  if (end == std::string::npos && buffer_.size() <= limits::kWebRequestBytesMax) return Got::nothing;
  *request = {};
  std::string_view rest = std::string_view(buffer_).substr(0, std::min(end, buffer_.size()));
  for (bool first = true; *status == 0 && (first || !rest.empty()); first = false) {
    const std::size_t n = std::min(rest.find('\n'), rest.size());
    const std::string_view line = trim(rest.substr(0, n));
    rest.remove_prefix(std::min(n + 1, rest.size()));
    *status = first ? parse_first_line(line, request) : parse_header(line, request);
  }
  if (*status != 0) {
    broken_ = true;
    buffer_.clear();
    return Got::broken;
  }
  buffer_.erase(0, end + (end == crlf ? 3 : 2));
  return Got::request;
}

std::string http_bytes(const HttpAnswer& a, bool close, bool head_only) {
  std::string s = fmt::format("HTTP/1.1 {} ", a.status);
  s.append(reason_of(a.status)).append("\r\nContent-Type: ").append(a.type);
  s.append("\r\nContent-Length: ").append(std::to_string(a.body.size()));
  if (a.status == 405) s.append("\r\nAllow: GET, HEAD");
  s.append("\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff");
  s.append("\r\nContent-Security-Policy: default-src 'none'; style-src 'unsafe-inline'");
  if (close) s.append("\r\nConnection: close");
  s.append("\r\n\r\n");
  if (!head_only) s.append(a.body);
  return s;
}

}  // namespace ndb::text
