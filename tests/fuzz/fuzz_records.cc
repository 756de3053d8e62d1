// The readers of rows as text: whatever a file holds, they neither crash nor read past it, and how the bytes are cut
// does not change what comes out.
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "load/csv.h"
#include "load/delimited.h"
#include "load/json_rows.h"
#include "load/tsv.h"

namespace {

using namespace ndb;
using loading::RecordReader;

std::unique_ptr<RecordReader> reader_of(unsigned kind) {
  if (kind == 0) return std::make_unique<loading::TsvReader>('#');
  if (kind == 1) return std::make_unique<loading::JsonReader>();
  using Escapes = loading::DelimitedOptions::Escapes;
  if (kind == 5)
    return std::make_unique<loading::DelimitedReader>(loading::DelimitedOptions{"||", "<>", '"', '\\', Escapes::mysql});
  if (kind == 6)
    return std::make_unique<loading::DelimitedReader>(loading::DelimitedOptions{"\t", "", 0, '\\', Escapes::postgres});
  if (kind == 7)
    return std::make_unique<loading::DelimitedReader>(
        loading::DelimitedOptions{",", "", '"', 0, Escapes::strict, '#', true});
  loading::CsvOptions o;
  o.stray_quotes = kind == 4;
  o.one_line = kind == 2;
  o.comment = '#';
  return std::make_unique<loading::CsvReader>(o);
}

std::vector<std::string> read_all(unsigned kind, Bytes input, std::size_t piece) {
  auto reader = reader_of(kind);
  std::vector<std::string> seen;
  std::string buffer;
  for (std::size_t given = 0;;) {
    const Bytes more = input.substr(given, piece);
    buffer += more;
    given += more.size();
    const bool last = given == input.size();
    loading::Record r;
    std::size_t consumed = 0;
    while (true) {
      const auto s = reader->next(buffer, last, &r, &consumed);
      if (consumed > buffer.size()) std::abort();
      if (s == RecordReader::State::more) break;
      seen.push_back(std::to_string(static_cast<int>(s)) + " " + std::to_string(r.line) + " " + reader->problem());
      for (const auto& f : r.fields) seen.push_back(std::to_string(static_cast<int>(f.kind)) + std::string(f.text));
      for (const Bytes name : r.names) seen.emplace_back(name);
      if (s == RecordReader::State::broken) return seen;
      buffer.erase(0, consumed);
    }
    buffer.erase(0, consumed);
    if (last) return seen;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes input(reinterpret_cast<const char*>(data) + 1, size - 1);
  const unsigned kind = data[0] % 8;
  if (read_all(kind, input, size) != read_all(kind, input, 1 + data[0] / 8 % 7)) std::abort();
  return 0;
}
