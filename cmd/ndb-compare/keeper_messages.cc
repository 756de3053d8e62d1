#include "keeper_messages.h"

namespace ndb::compare {

namespace {

enum class AnswerKind : std::uint8_t { rows, refusal, disconnected };

void put_texts(Writer& out, const std::vector<std::string>& texts) {
  out.u64(texts.size());
  for (const std::string& text : texts) out.bytes32(text);
}

std::vector<std::string> get_texts(Reader& in) {
  std::vector<std::string> texts(in.u64());
  for (std::string& text : texts) text = in.text();
  return texts;
}

void put_row(Writer& out, const Row& row) {
  put_texts(out, row.names());
  for (std::size_t column = 0; column < row.size(); column++) {
    out.put(row.is_null(column));
    if (!row.is_null(column)) out.bytes32(row[column]);
  }
}

Row get_row(Reader& in) {
  auto names = std::make_shared<const std::vector<std::string>>(get_texts(in));
  Row::Fields fields(names->size());
  for (std::optional<std::string>& field : fields) {
    const bool is_null = in.get<bool>();
    if (!is_null) field = in.text();
  }
  return {std::move(names), std::move(fields)};
}

}  // namespace

std::string encode_request(const KeeperRequest& request) {
  Writer out;
  out.bytes32(request.statement);
  put_texts(out, request.undo);
  return std::string(out.view());
}

KeeperRequest decode_request(Bytes message) {
  Reader in(message);
  return {in.text(), get_texts(in)};
}

std::string encode_answer(const Rows& rows) {
  Writer out;
  out.put(AnswerKind::rows);
  for (const Row& row : rows) put_row(out, row);
  return std::string(out.view());
}

std::string encode_answer(const Refusal& refusal) {
  Writer out;
  out.put(AnswerKind::refusal);
  out.u32(refusal.number());
  out.bytes32(refusal.what());
  return std::string(out.view());
}

std::string encode_answer(const Disconnected& loss) {
  Writer out;
  out.put(AnswerKind::disconnected);
  out.bytes32(loss.what());
  return std::string(out.view());
}

Rows decode_answer(Bytes message) {
  Reader in(message);
  const auto kind = in.get<AnswerKind>();
  if (kind == AnswerKind::disconnected) throw Disconnected(in.text());
  if (kind == AnswerKind::refusal) {
    const unsigned number = in.u32();
    throw Refusal(number, in.text());
  }
  Rows rows;
  while (in.left() > 0) rows.push_back(get_row(in));
  return rows;
}

}  // namespace ndb::compare
