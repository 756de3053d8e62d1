#include "text/stock_events.h"

#include <algorithm>

#include "base/text.h"
#include "env/limits.h"
#include "text/commands.h"

namespace ndb::text::stock {

namespace {

constexpr std::size_t kTextBytesMost = 95;

// The bytes of a text as little-endian words, a zero byte behind it.
std::string words_of(std::string_view text) {
  text = text.substr(0, kTextBytesMost);
  std::string out;
  for (std::size_t at = 0; at <= text.size(); at += 4) {
    std::uint32_t word = 0;
    for (std::size_t i = at; i < std::min(at + 4, text.size()); ++i) {
      word |= static_cast<std::uint32_t>(static_cast<unsigned char>(text[i])) << (8 * (i - at));
    }
    out += fmt::format("{} ", word);
  }
  return out;
}

std::string version_field() { return fmt::format("version={}\n", kTextVersion); }

}  // namespace

Body connected(NodeId node, bool up) { return {up ? kConnected : kDisconnected, fmt::format("node={}\n", node)}; }

Body start(bool completed) { return {completed ? kStartCompleted : kStartStarted, version_field()}; }

// action 0: it does not come back by itself; sphase 255: not while it started.
Body stop(bool forced) {
  if (!forced) return {kStopCompleted, "action=0\nsignum=0\n"};
  return {kStopForced, "action=0\nsignum=0\nerror=0\nsphase=255\nextra=0\n"};
}

Body info(std::string_view text) { return {kInfoEvent, "data=" + words_of(text) + "\n"}; }

Body memory_usage(std::uint64_t used_pages, std::uint64_t total_pages, MemoryBlock block) {
  return {kMemoryUsage, fmt::format("gth=0\npage_size_bytes={}\npages_used={}\npages_total={}\nblock={}\n",
                                    limits::kPageBytes, used_pages, total_pages, int{block})};
}

Body backup_status(std::uint16_t starter, std::uint64_t id, std::uint64_t rows, std::uint64_t changes,
                   std::uint64_t bytes) {
  std::string fields = fmt::format("starting_node={}\nbackup_id={}\n", starter, id);
  for (const auto& [name, value] : {std::pair<const char*, std::uint64_t>{"n_bytes", bytes},
                                    {"n_records", rows},
                                    {"n_log_bytes", 0},
                                    {"n_log_records", changes}}) {
    fields += fmt::format("{}_lo={}\n", name, value & UINT32_MAX);
    fields += fmt::format("{}_hi={}\n", name, value >> 32);
  }
  return {kBackupStatus, std::move(fields)};
}

Body backup_started(std::uint64_t id) { return {kBackupStarted, fmt::format("starting_node=0\nbackup_id={}\n", id)}; }

// 64-bit counters travel in two halves.
Body backup_completed(std::uint64_t id, std::uint64_t epoch, std::uint64_t rows, std::uint64_t changes,
                      std::uint64_t bytes) {
  std::string low, high;
  for (const auto& [name, value] : {std::pair<const char*, std::uint64_t>{"n_bytes", bytes},
                                    {"n_records", rows},
                                    {"n_log_bytes", 0},
                                    {"n_log_records", changes}}) {
    low += fmt::format("{}={}\n", name, value & UINT32_MAX);
    high += fmt::format("{}_hi={}\n", name, value >> 32);
  }
  const std::string gci = std::to_string(epoch & UINT32_MAX);
  return {kBackupCompleted,
          fmt::format("starting_node=0\nbackup_id={}\nstart_gci={}\nstop_gci={}\n{}{}", id, gci, gci, low, high)};
}

Body backup_aborted(std::uint64_t id, unsigned error) {
  return {kBackupAborted, fmt::format("starting_node=0\nbackup_id={}\nerror={}\n", id, error)};
}

Body saved(std::uint64_t number, std::int64_t when_s, std::string_view text) {
  return {kSavedEvent,
          fmt::format("data=25 {} {} {} {}\n", number, when_s, fmt::underlying(kInfoEvent), words_of(text))};
}

std::string block(const Body& body, std::int64_t when_s, NodeId node) {
  return fmt::format("log event reply\ntype={}\ntime={}\nsource_nodeid={}\n{}\n", body.type, when_s, node, body.fields);
}

}  // namespace ndb::text::stock
