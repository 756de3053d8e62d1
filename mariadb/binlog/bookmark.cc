#include "bookmark.h"

#include "os/files.h"
#include "servers/messages.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kBookmarkFile = "ndb_binlog";
constexpr std::size_t kBookmarkBytesMax = 1024;

}  // namespace

Bookmark Bookmark::read() {
  const Result<std::string> bytes = os::read_file(in_data_directory(kBookmarkFile), kBookmarkBytesMax);
  return bytes ? wire::read_record<Bookmark>(*bytes).value_or(Bookmark{}) : Bookmark{};
}

Failure Bookmark::write() const {
  return os::write_file_atomically(in_data_directory(kBookmarkFile), servers::bytes_of(*this), 0660);
}

}  // namespace ndb::mariadb
