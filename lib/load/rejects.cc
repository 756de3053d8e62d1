#include "load/rejects.h"

#include "base/text.h"

namespace ndb::loading {

namespace {

bool needs_apostrophe(Bytes cell) {
  const std::size_t first = cell.find_first_not_of("' \n");
  return first != Bytes::npos && Bytes("=+-@\t\r").find(cell[first]) != Bytes::npos;
}

std::string as_text_cell(Bytes cell) { return (needs_apostrophe(cell) ? "'" : "") + std::string(cell); }

}  // namespace

std::string reject_line(Bytes file, std::uint64_t line, Bytes reason, Bytes row) {
  std::string out;
  put_csv(&out, as_text_cell(file));
  out += fmt::format(",{},", line);
  put_csv_quoted(&out, as_text_cell(reason));
  out += ',';
  put_csv_quoted(&out, as_text_cell(row));
  return out += '\n';
}

Failure RejectsReader::restore(std::string* file, bool last, Bytes line_end, std::string* rows) {
  Record r;
  for (std::size_t at = 0;;) {
    std::size_t consumed = 0;
    const auto state = reader_.next(Bytes(*file).substr(at), last, &r, &consumed);
    at += consumed;
    if (state == RecordReader::State::more) {
      file->erase(0, at);
      return {};
    }
    if (state != RecordReader::State::record || r.fields.size() != 4)
      return {Error::bad_message, fmt::format("line {} does not have the four fields of a rejected row", r.line)};
    const Bytes row = r.fields[3].text;
    rows->append(row.substr(row.starts_with('\'') && needs_apostrophe(row) ? 1 : 0)).append(line_end);
  }
}

}  // namespace ndb::loading
