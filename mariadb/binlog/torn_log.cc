#include "torn_log.h"

#include <log_event.h>

namespace ndb::mariadb {
namespace {

std::string previous_log_file() {
  std::string previous, last;
  LOG_INFO entry;
  int status = mysql_bin_log.find_log_pos(&entry, nullptr, true);
  for (; status == 0; status = mysql_bin_log.find_next_log(&entry, true))
    previous = std::exchange(last, entry.log_file_name);
  return status == LOG_INFO_EOF ? previous : std::string();
}

bool is_recovered(const Gtid_log_event& gtid) {
  rpl_gtid last{};
  return mysql_bin_log.find_in_binlog_state(gtid.domain_id, gtid.server_id, &last) && gtid.seq_no <= last.seq_no;
}

// An event's length is never encrypted.
bool ends_within_event(IO_CACHE* file, my_off_t event) {
  uchar head[LOG_EVENT_MINIMAL_HEADER_LEN];
  if (my_pread(file->file, head, sizeof head, event, MYF(0)) < sizeof head) return true;
  return event + uint4korr(head + EVENT_LEN_OFFSET) > my_b_filelength(file);
}

// Nothing: the file was closed properly, or has other damage than a missing end.
std::optional<my_off_t> end_of_whole_groups(IO_CACHE* file) {
  const auto read = [file](const Format_description_log_event& format) {
    int error = 0;
    return std::unique_ptr<Log_event>(Log_event::read_log_event(file, &error, &format, false, false));
  };
  const auto first = read(Format_description_log_event(BINLOG_VERSION));
  auto* format = dynamic_cast<Format_description_log_event*>(first.get());
  if (format == nullptr || (format->flags & LOG_EVENT_BINLOG_IN_USE_F) == 0) return {};
  std::optional<my_off_t> open_group;
  my_off_t place = my_b_tell(file);
  for (; const auto event = read(*format); place = my_b_tell(file)) {
    auto* encryption = dynamic_cast<Start_encryption_log_event*>(event.get());
    if (encryption != nullptr && format->start_decryption(encryption)) return {};
    if (const auto* gtid = dynamic_cast<Gtid_log_event*>(event.get()))
      open_group = is_recovered(*gtid) ? std::nullopt : std::optional(place);
  }
  if (!ends_within_event(file, place)) return {};
  return open_group.value_or(place);
}

}  // namespace

Failure cut_torn_group() {
  const std::string name = previous_log_file();
  IO_CACHE file;
  const char* message = nullptr;
  const File descriptor = name.empty() ? -1 : open_binlog(&file, name.c_str(), &message);
  if (descriptor < 0) return {};
  SCOPE_EXIT([&] {
    end_io_cache(&file);
    mysql_file_close(descriptor, MYF(0));
  });
  const my_off_t size = my_b_filelength(&file);
  const my_off_t end = end_of_whole_groups(&file).value_or(size);
  if (end == size) return {};
  if (::truncate(name.c_str(), static_cast<off_t>(end)) != 0) {
    return {Error::os_failed, fmt::format("cannot cut the unfinished group off '{}': {}; truncate it to {} bytes", name,
                                          strerror(errno), end)};
  }
  sql_print_information("NDB: cut an unfinished group of %llu bytes off '%s'", size - end, name.c_str());
  return {};
}

}  // namespace ndb::mariadb
