// Records (base/fields.h) on the wire. A number goes as it is, a text behind a u16 length, a vector behind a u32 count,
// and a record behind a u32 length. New members go to the end: a reader skips those that it does not know, and keeps
// the defaults of those that are missing.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"
#include "wire/messages.h"

namespace ndb::wire {

inline constexpr std::size_t kRecordTextBytesMax = 255;  // a writer cuts longer ones
inline constexpr std::size_t kRecordItemsMax = 8192;

template <class T>
void put_field(Writer& w, const T& value) {
  if constexpr (std::is_scalar_v<T>) {
    w.put(value);
  } else if constexpr (std::is_same_v<T, std::string>) {
    w.bytes16(Bytes(value).substr(0, kRecordTextBytesMax));
  } else if constexpr (HasFields<T>) {
    const std::size_t at = w.size();
    w.u32(0);
    value.with_fields([&](const auto&... members) { (put_field(w, members), ...); });
    w.patch(at, static_cast<std::uint32_t>(w.size() - at - sizeof(std::uint32_t)));
  } else {
    w.u32(static_cast<std::uint32_t>(value.size()));
    for (const auto& item : value) put_field(w, item);
  }
}

template <class T>
void get_field(Reader& r, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    value = r.u8() != 0;
  } else if constexpr (std::is_scalar_v<T>) {
    value = r.get<T>();
  } else if constexpr (std::is_same_v<T, std::string>) {
    const Bytes text = r.bytes16();
    if (text.size() > kRecordTextBytesMax) return r.fail();
    value = text;
  } else if constexpr (HasFields<T>) {
    Reader inner(r.bytes32());
    value.with_fields([&](auto&... members) { ((inner.left() != 0 ? get_field(inner, members) : void()), ...); });
    if (inner.bad()) r.fail();
  } else {
    const std::uint32_t count = r.u32();
    if (count > kRecordItemsMax) r.fail();
    for (std::uint32_t i = 0; i < count && !r.bad(); i++) get_field(r, value.emplace_back());
  }
}

// A whole message, of the type T::kType.
template <class T>
void write_record(Writer& w, const T& record, WorkerId to = kControl, WorkerId from = kControl) {
  const std::size_t at = begin_message(w, T::kType, to, from);
  put_field(w, record);
  end_message(w, at);
}

// Nothing: the body is malformed.
template <class T>
std::optional<T> read_record(Bytes body) {
  Reader r(body);
  std::optional<T> record(std::in_place);
  get_field(r, *record);
  if (!r.done()) record.reset();
  return record;
}

}  // namespace ndb::wire
