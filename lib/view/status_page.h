// The page of a management server that shows the state of its cluster.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "view/page.h"

namespace ndb::view {

struct StatusPage {
  // How many the page shows at most.
  static constexpr std::size_t kTables = 50, kBackups = 5, kEvents = 15;

  struct Table {
    std::string name;
    std::optional<std::uint64_t> rows{};  // nothing: not known
    std::uint64_t bytes = 0;              // of one replica, with its indexes
  };
  struct Event {
    std::int64_t when_s = 0;
    Severity severity = Severity::info;
    NodeId node = 0;
    std::string text;
  };

  std::int64_t now_s = 0;  // since 1970
  ClusterStatus status;
  std::vector<Job> jobs;
  ClusterMap map;
  std::vector<LoadSample> samples;
  std::vector<Table> tables;  // in any order; the page shows the largest
  JsonValue backups;          // of `ndb list backups`
  std::vector<Event> events;  // newest first
};

std::string status_page(const StatusPage& page);

}  // namespace ndb::view
