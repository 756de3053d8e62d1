#include "replay/sequences.h"

#include "meta/server_image.h"

namespace ndb::restore {
namespace {

// It grows with each value that is drawn.
std::pair<std::int64_t, std::int64_t> progress_of_sequence(const client::Table& sequence, Bytes image) {
  const auto number = [&](std::string_view column) {
    return sequence.shape().get(image, static_cast<std::uint16_t>(sequence.definition().column(column))).i;
  };
  const std::int64_t next = number(schema::kSequenceStateColumn);
  return {number("cycle_count"), number("increment") < 0 ? ~next : next};
}

}  // namespace

Result<bool> has_sequence_advanced(feed::BackupReader& backup, TableId id, client::Cluster& cluster,
                                   const std::string& name) {
  const meta::Table& then = backup.tables().at(id);
  if (!schema::is_sequence(then)) return false;
  const auto live = cluster.table(name);
  if (!live) return live.failure();
  if (live->definition().columns != then.columns) return false;
  std::string present;
  Result<bool> found = cluster.read(*live, std::string(meta::kHiddenKeyBytes, '\0'), &present);
  if (!found || !*found) return found;
  bool has_advanced = false;
  const Failure failure = backup.each_row_once(id, [&](Bytes image) {
    has_advanced = progress_of_sequence(*live, present) > progress_of_sequence(*live, image);
    return Failure{};
  });
  if (failure) return failure;
  return has_advanced;
}

}  // namespace ndb::restore
