// A backup as a single stream: a tar file of its parts, so that tar(1) can unpack it, too.
#pragma once
#include <string>
#include <vector>

#include "feed/part.h"

namespace ndb::feed {

inline constexpr std::size_t kTarBlock = 512;  // a header; the stream ends with two blocks of zeros
inline std::size_t tar_padding(std::uint64_t size) { return (kTarBlock - size % kTarBlock) % kTarBlock; }

struct TarMember {
  std::string name;
  std::uint64_t size = 0;
  std::uint64_t offset = 0;  // of its content
};
std::string tar_header(const TarMember& member, std::int64_t time_s);  // REQUIRES: the name has at most 99 bytes

inline constexpr std::size_t kTarExtensionBytesMax = std::size_t{1} << 20;  // of a pax header or a GNU long name
// The regular files of a tar file in the format v7, ustar, GNU or pax, up to the first block that is no header.
Result<std::vector<TarMember>> list_tar(PartSource& tar);
bool is_tar_header(Bytes block);  // REQUIRES: kTarBlock bytes

}  // namespace ndb::feed
