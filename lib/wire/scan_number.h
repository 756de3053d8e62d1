// A client's number of a scan, in a ScanRequest or a RangeRequest. It names the scan's cursors in the data nodes.
#pragma once
#include <cstdint>

namespace ndb::wire {

template <class Request>
std::uint16_t scan_number_of(const Request& request) {
  return static_cast<std::uint16_t>(request.reserved << 8 | request.scan_number);
}

template <class Request>
void set_scan_number(Request& request, std::uint32_t number) {
  request.scan_number = static_cast<std::uint8_t>(number);
  request.reserved = static_cast<std::uint8_t>(number >> 8);
}

}  // namespace ndb::wire
