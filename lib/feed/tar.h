// A backup as a single stream: a tar file of its parts, so that tar(1) can unpack it, too.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"

namespace ndb::feed {

inline constexpr std::size_t kTarBlock = 512;  // a header; the stream ends with two blocks of zeros
inline std::size_t tar_padding(std::uint64_t size) { return (kTarBlock - size % kTarBlock) % kTarBlock; }

struct TarMember {
  std::string name;  // at most 99 bytes
  std::uint64_t size = 0;
};
std::string tar_header(const TarMember& member, std::int64_t time_s);
std::optional<TarMember> parse_tar_header(Bytes block);

}  // namespace ndb::feed
