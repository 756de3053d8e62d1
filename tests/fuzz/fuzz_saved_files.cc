// Files as people save them, from their bytes to rows, statements and settings: whatever a file holds, its readers end,
// and neither crash nor read past it.
#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>

#include "admin/settings.h"
#include "load/file_rows.h"
#include "load/script.h"

namespace {

using namespace ndb;

std::shared_ptr<const meta::Table> table_of_many_types() {
  using meta::Type;
  auto t = std::make_shared<meta::Table>();
  t->name = "t";
  t->columns = {{"a", Type::integer, 0, 0, 0, false},
                {"b", Type::varchar, 20},
                {"c", Type::timestamp},
                {"d", Type::decimal, 0, 9, 2},
                {"e", Type::date},
                {"f", Type::varbinary, 9},
                {"g", Type::bit, 9},
                {"h", Type::time}};
  t->primary_key = {0};
  return t;
}

void read_rows(int fd, unsigned choice) {
  static const auto table = table_of_many_types();
  loading::FileOptions o;
  if (choice % 16 < std::size(loading::kDialectNames)) o.dialect = static_cast<loading::Dialect>(choice % 16);
  if (choice % 16 == 7) o.encoding = "SHIFT_JIS";
  if (choice % 16 == 8) o.fields = {.ignored = {"1"}, .renamed = {{"x", "a"}}};
  o.rejects = choice % 16 == 9;
  o.fields.header = (choice & 16) != 0;
  if ((choice & 32) != 0) o.spelling.zone = loading::TimeZone::select("+01:00");
  loading::Input input(fd, (choice & 64) != 0 ? "f.tsv" : "f", o);
  if (input.open(*table)) return;
  loading::FileRows rows(input, o);
  if (rows.begin(table, {})) return;
  for (loading::Record r;;) {
    const auto state = input.next(&r);
    if (!state || *state == loading::Input::State::more || *state == loading::Input::State::broken) return;
    if (*state == loading::Input::State::damaged) continue;
    const auto header = rows.at_start() ? rows.take_header(r) : false;
    if (!header) return;
    Bytes image;
    std::string why;
    if (*header) continue;
    const bool is_plain = rows.is_plain(r);
    if (rows.build(&r, &image, &why) == loading::FileRows::Made::ambiguous && is_plain) std::abort();
  }
}

void read_script(int fd) {
  loading::Script script(fd, "f", "");
  for (std::string line;;) {
    const auto got = script.next(&line, 0);
    if (!got || !*got) return;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes file(reinterpret_cast<const char*>(data) + 1, size - 1);
  const int fd = ::memfd_create("file", 0);
  if (::pwrite(fd, file.data(), file.size(), 0) != std::ssize(file)) std::abort();
  if (data[0] < 192)
    read_rows(fd, data[0]);
  else if (data[0] < 224)
    read_script(fd);
  else
    (void)admin::parse_settings(file);
  ::close(fd);
  return 0;
}
