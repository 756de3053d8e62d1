// Type::client_rights: a data node tells a client what its certificate allows. The node still checks every request.
//
//   u8 env::Role · u8 1 = names are qualified · for read, write and schema: u32 patterns, each u32 bytes and text ·
//   u8 1 = it lacks passwords
//
// A link without TLS has the role of an operator.
#pragma once
#include <optional>

#include "env/identity.h"
#include "wire/messages.h"

namespace ndb::wire {

// `identity` is null without TLS.
inline void write_client_rights(Writer& w, const env::Identity* identity) {
  env::Identity unrestricted;
  unrestricted.role = env::Role::operator_;
  if (identity == nullptr) identity = &unrestricted;
  const std::size_t at = begin_message(w, Type::client_rights, kControl, kControl);
  w.u8(static_cast<std::uint8_t>(identity->role));
  w.u8(static_cast<std::uint8_t>(identity->qualified));
  for (const std::vector<std::string>& patterns : identity->tables) {
    w.u32(static_cast<std::uint32_t>(patterns.size()));
    for (const std::string& pattern : patterns) w.bytes32(pattern);
  }
  w.u8(static_cast<std::uint8_t>(identity->lacks_passwords));
  end_message(w, at);
}

// Nothing: the message is malformed.
inline std::optional<env::Identity> read_client_rights(Bytes body) {
  Reader r(body);
  env::Identity identity;
  identity.role = static_cast<env::Role>(r.u8());
  if (identity.role > env::Role::node) return std::nullopt;
  identity.qualified = r.u8() != 0;
  for (std::vector<std::string>& patterns : identity.tables) {
    for (std::uint32_t left = r.u32(); left > 0 && !r.bad(); left--) patterns.emplace_back(r.bytes32());
  }
  identity.lacks_passwords = r.u8() != 0;
  if (r.bad()) return std::nullopt;
  return identity;
}

}  // namespace ndb::wire
