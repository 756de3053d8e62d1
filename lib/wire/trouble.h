// Values of Heartbeat::doing that tools and the leader recognise (node/disk_watch.h).
#pragma once
#include <string_view>

namespace ndb::wire {

inline constexpr const char* kDiskHangs =
    "its disk does not answer: no commit of the cluster becomes durable until it does, or the node is stopped";
inline constexpr const char* kDiskTimedOut = "its disk does not answer in time: it takes no writes until it does";
inline constexpr const char* kEpochTimedOut = "commits do not become durable: it takes no writes until they do";
inline constexpr std::string_view kDiskIsFull = "its disk is full";  // several values begin like this
inline constexpr const char* kRedoRunsOut =
    "its disk is full: checkpoints wait for room, and its redo log is nearly used up";
inline constexpr const char* kDataFilesRunOut = "its disk is full: a tablespace cannot add its next data file";
inline constexpr std::string_view kDiskIsSlow = "its disk is much slower than its peers'";  // figures follow
inline constexpr const char* kLeftForSlowDisk = "its disk is too slow: it stays out until the disk is well";

inline bool lacks_room(std::string_view doing) { return doing == kRedoRunsOut || doing == kDataFilesRunOut; }
inline bool asks_to_leave(std::string_view doing) {
  return doing == kDiskTimedOut || doing == kLeftForSlowDisk || lacks_room(doing);
}
// REQUIRES: asks_to_leave(doing)
inline const char* disk_fault_in(std::string_view doing) {
  if (doing == kLeftForSlowDisk) return "its disk is too slow";
  return lacks_room(doing) ? "its disk is full" : "its disk does not answer";
}
inline bool stops_writes(std::string_view doing) {
  return doing == kDiskTimedOut || doing == kRedoRunsOut || doing == kEpochTimedOut;
}
inline bool tells_of_hung_disk(std::string_view doing) { return doing == kDiskHangs || doing == kDiskTimedOut; }
inline bool tells_of_slow_disk(std::string_view doing) {
  return doing.starts_with(kDiskIsSlow) || doing == kLeftForSlowDisk;
}

}  // namespace ndb::wire
