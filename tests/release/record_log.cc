// Records random metadata logs with the rules of one release, for tests/unit/log/log_recorded_test.cc. It is compiled
// with that release's sources in $S, its random commands, and its libraries in $B:
//
//   g++ -std=c++20 -I$S/lib -I$S/tests -Itests tests/release/record_log.cc tests/sim/rare_command.cc
//       $S/tests/sim/random_command.cc -L$B -lndb_meta -lndb_wire -lndb_base -lxxhash -lfmt -lcrypto -o record_log
//   ./record_log | xz >tests/fixtures/releases/VERSION.logs.xz
//
// The output is a sequence of records:
//
//   'L'                                               a log begins
//   'E' · bytes32 command · u8 accepted · u8 changed  its next entry; the first one has index 2
//   'C' · bytes32 catalog                             after the entries so far
#include <cstdio>
#include <set>

#include "sim/random_command.h"
#include "sim/rare_command.h"

namespace {

using namespace ndb;

constexpr std::uint64_t kLogs = 30, kSeedsMax = 3000, kEntries = 600, kEntriesPerCatalog = 50;

template <class T>
void put_record(Writer& out, char kind, const T& value) {
  Writer w;
  encode(w, value);
  out.put(kind);
  out.bytes32(w.view());
}

// Gives a new table a full-text index, a global one, or both.
void add_indexes([[maybe_unused]] Prng& prng, [[maybe_unused]] meta::Table* t) {
#if __has_include("meta/word_table.h")
  const auto column = static_cast<std::uint16_t>(t->columns.size());
  t->columns.push_back({.name = "title", .type = meta::Type::varchar});
  set_collation(&t->columns.back(), meta::Collation::utf8mb4_bin, 20);
  if (prng.chance(0.7)) t->fulltext.push_back({"words", {column}});
#if __has_include("meta/ties.h")
  if (prng.chance(0.3)) set_collation(&t->columns.back(), meta::Collation::utf8mb4_uca1400_as_cs, 20);
  if (!t->fulltext.empty() && prng.chance(0.5)) t->fulltext.back().stop_words = {"tea"};
#endif
  if (prng.chance(0.3)) return;
  t->ordered.push_back({"by_title", {{column}}});
  t->ordered.back().global = true;
#endif
}

// What a short log would hardly reach by chance: the newest level, a data file that drains, a named lock.
void steer([[maybe_unused]] Prng& prng, [[maybe_unused]] const meta::Catalog& c,
           [[maybe_unused]] meta::CommandBody* body) {
#if __has_include("meta/table_locks.h")
  using enum meta::ChangeDiskObjects::Change;
  if (c.feature_level < meta::kNewestLevel) {
    *body = meta::RaiseLevel{meta::kNewestLevel};
  } else if (prng.chance(0.3)) {
    *body = meta::LockTables{prng.between(1, 1000), prng.between(1, 2), {{"name", meta::TableLockMode::named}}};
  } else if (!c.disk.spaces().empty()) {
    const auto change = c.disk.has_file("spare") ? drop_datafile : add_datafile;
    *body = meta::ChangeDiskObjects{change, c.disk.spaces().front().name, "spare", 1 << 24};
  }
#endif
}

// A third of the logs stay at feature level 1.
meta::Command draw(Prng& prng, const meta::Catalog& c, bool raises_level) {
  meta::Command command = simtest::random_command(prng, c);
  if (c.generation != 0 && prng.chance(0.4)) command.body = simtest::rare_command(prng, c);
  if (raises_level && prng.chance(0.02)) steer(prng, c, &command.body);
  if (auto* create = std::get_if<meta::CreateTable>(&command.body); create != nullptr && prng.chance(0.25))
    add_indexes(prng, &create->table);
  simtest::name_lock(c, &command);
  if (!raises_level && std::string_view(name_of(command.body)) == "raise feature level")
    command.body = meta::SetSingleUser{};
  if (prng.chance(0.05)) command.request = {1, prng.between(1, 200)};  // some are repeated
  return command;
}

void record_log(std::uint64_t seed, Writer& out, std::set<std::size_t>* accepted) {
  Prng prng(seed);
  meta::Catalog c;
  out.put('L');
  for (std::uint64_t n = 1; n <= kEntries; n++) {
    const meta::Command command = draw(prng, c, seed % 3 != 0);
    const auto result = apply(&c, n + 1, command);
    put_record(out, 'E', command);
    out.u8(result.error == Error::ok);
    out.u8(result.changed);
    if (result.changed) accepted->insert(command.body.index());
    if (n % kEntriesPerCatalog == 0) put_record(out, 'C', c);
  }
}

}  // namespace

int main() {  // NOLINT(bugprone-exception-escape): an exception may end it
  Writer out;
  std::set<std::size_t> accepted;
  constexpr std::size_t kKinds = std::variant_size_v<meta::CommandBody>;
  // A further log is kept only if it has a command that the others lack.
  for (std::uint64_t seed = 1; seed <= (accepted.size() < kKinds ? kSeedsMax : kLogs); seed++) {
    const std::size_t known = accepted.size();
    Writer log;
    record_log(seed, log, &accepted);
    if (seed <= kLogs || accepted.size() > known) out.raw(log.view());
  }
  for (std::size_t kind = 0; kind < kKinds; kind++) {
    if (accepted.contains(kind)) continue;
    std::fprintf(stderr, "record_log: command %zu never changed a catalog; draw it in rare_command.cc\n", kind);
    return 1;
  }
  return std::fwrite(out.view().data(), 1, out.size(), stdout) == out.size() ? 0 : 1;
}
