// A job of the cluster (a reorganisation), read from the JSON of `ndb show job` and `ndb list jobs`.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/errors.h"
#include "view/json_value.h"

namespace ndb::view {

struct Job {
  std::uint64_t id = 0;  // 0 = there is none
  std::string kind, table, phase, detail;
  std::string state;  // waiting, running, rolling_back, done, rolled_back; of kind stock also: stopped
  std::uint64_t tables = 0, tables_moved = 0, tables_moving = 0, tables_waiting = 0;
  std::uint64_t percent = 0, rows_to_move = 0, rows_moved = 0, error = 0;
  std::int64_t started_s = 0;
  bool resume_on_failure = false, paused = false;
  bool copies = false;  // an alteration that a reorganisation has begun for a fully replicated table
  std::vector<std::uint64_t> drain;
  std::uint64_t rows_per_s = 0, seconds_left = 0;  // 0 = not known
  std::string json;                                // the server's own words
  bool verified = false;                           // an alteration has passed over all rows, and is about to commit
  std::string next_table{};       // of an alteration in a list: the first table whose copies wait for its end
  std::uint64_t directories = 0;  // automatic ones that a reorganisation has yet to change; 1 if an alteration adds one

  bool running() const { return state == "running" || state == "rolling_back" || state == "waiting"; }
  std::string what() const;  // "table 'ips'", "150 tables"
};

Job read_job(const JsonValue& v);  // its object
Result<Job> parse_job(std::string_view json);
Result<std::vector<Job>> parse_jobs(std::string_view json);  // newest first

}  // namespace ndb::view
