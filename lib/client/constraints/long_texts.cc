#include "client/constraints/long_texts.h"

#include <forward_list>

#include "base/text.h"
#include "meta/keys.h"
#include "store/ascii.h"
#include "store/long_value.h"
#include "store/value_head.h"

namespace ndb::client {

namespace {
constexpr std::uint64_t kPartsInAStep = 32;
}  // namespace

Result<bool> LongTexts::add_heads(const meta::Table& table, const store::RowShape& shape, std::string* image) {
  std::vector<store::Value> values;
  std::forward_list<std::string> references;
  for (std::uint16_t c = 0; !image->empty() && c < shape.columns(); c++) {
    const meta::Column& column = table.columns[c];
    const store::Value v = is_long(column.type) ? shape.get(*image, c) : store::Value();
    const std::uint32_t length = v.reference ? head_length(table, c) : 0;
    if (length == 0 || !store::lacks_head(column, v.bytes, length)) continue;
    const auto beginning = fetch_(table.side, store::LongValue::of(v.bytes)->id, 1, 1);
    if (!beginning) return false;
    if (beginning->empty())
      return {Error::bad_row_image, fmt::format("column '{}' refers to a long value that has no parts", column.name)};
    auto reference = store::headed(column, v.bytes, *beginning, length);
    if (!reference) return reference.failure();
    while (values.size() < shape.columns())
      values.push_back(shape.get(*image, static_cast<std::uint16_t>(values.size())));
    values[c] = store::Value::of_reference(references.emplace_front(std::move(*reference)));
  }
  if (values.empty()) return true;
  Writer completed;
  if (const Error e = shape.encode(values, completed); e != Error::ok) return shape.explain(values, e);
  *image = completed.view();
  return true;
}

Result<bool> LongTexts::check(const meta::Table& former, const meta::Table& table, const store::RowShape& shape,
                              Bytes image) {
  for (std::size_t c = 0; c < shape.columns(); c++) {
    const meta::Column& column = table.columns[c];
    const store::Value v = is_long(column.type) ? shape.get(image, static_cast<std::uint16_t>(c)) : store::Value();
    if (!v.reference) continue;
    const meta::Charset charset = charset_of(column.collation);
    const meta::Column& before = former.columns[static_cast<std::size_t>(former.column(column.name))];
    const bool needs_seven_bits = store::crosses_ascii(before, column);
    if (!needs_seven_bits && store::includes(charset, charset_of(before.collation))) continue;
    const store::LongValue value = *store::LongValue::of(v.bytes);
    Progress& p = checked_.try_emplace({value.id, charset}, Progress{store::TextCheck(charset)}).first->second;
    while (p.parts < value.parts() && !p.is_refused) {
      const std::uint64_t last = std::min(value.parts(), p.parts + kPartsInAStep);
      const auto data = fetch_(table.side, value.id, p.parts + 1, last);
      if (!data) return false;
      p.is_refused = needs_seven_bits && !store::has_seven_bits(*data);
      p.text.take(*data);
      p.parts = last;
    }
    if (p.is_refused || !p.text.valid()) return store::invalid_text(column);
  }
  return true;
}

const std::string* LongTexts::whole(TableId side, Bytes reference) {
  const store::LongValue value = *store::LongValue::of(reference);
  Text& text = texts_[value.id];
  while (text.parts < value.parts()) {
    const std::uint64_t last = std::min(value.parts(), text.parts + kPartsInAStep);
    const auto data = fetch_(side, value.id, text.parts + 1, last);
    if (!data) return nullptr;
    text.bytes += *data;
    text.parts = last;
  }
  return &text.bytes;
}

}  // namespace ndb::client
