#include "feed/tar.h"

#include <cstdlib>
#include <optional>

#include "base/text.h"

namespace ndb::feed {

namespace {
constexpr std::size_t kMode = 100, kOwner = 108, kGroup = 116, kSize = 124, kTime = 136, kSum = 148, kType = 156,
                      kTarMagic = 257, kPrefix = 345, kPrefixBytes = 155;
constexpr char kBase256 = '\x80';  // a size of 8 GiB or more follows as a binary number
constexpr char kContiguous = '7', kPax = 'x', kGlobalPax = 'g', kLongName = 'L', kLongLink = 'K';  // types

std::uint64_t header_sum(Bytes block) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < kTarBlock; i++)
    sum += i >= kSum && i < kType ? ' ' : static_cast<unsigned char>(block[i]);
  return sum;
}
std::uint64_t octal(Bytes field) { return std::strtoull(std::string(field).c_str(), nullptr, 8); }
std::string up_to_zero(Bytes field) { return std::string(field.substr(0, field.find('\0'))); }

std::string name_in(Bytes header) {
  const bool posix = header.substr(kTarMagic).starts_with(Bytes("ustar\0", 6));  // GNU has times in place of a prefix
  const std::string prefix = posix ? up_to_zero(header.substr(kPrefix, kPrefixBytes)) : "";
  return prefix + (prefix.empty() ? "" : "/") + up_to_zero(header.substr(0, kMode));
}

std::uint64_t size_in(Bytes header) {
  return header[kSize] == kBase256 ? __builtin_bswap64(load<std::uint64_t>(&header[kTime - 8]))
                                   : octal(header.substr(kSize, kTime - kSize));
}

// What earlier members say of the next one, in place of its header.
struct Extension {
  std::string name;
  std::optional<std::uint64_t> size;
};

// Each record is "LENGTH KEY=VALUE\n", and its length counts all of that.
bool parse_pax(Bytes records, Extension* extension) {
  while (!records.empty()) {
    const std::size_t blank = records.find(' ');
    std::int64_t n = 0;
    if (blank == Bytes::npos || !parse_number(records.substr(0, blank), &n)) return false;
    const auto length = static_cast<std::size_t>(n);
    if (length < blank + 2 || length > records.size() || records[length - 1] != '\n') return false;
    const Bytes record = records.substr(blank + 1, length - blank - 2);
    records.remove_prefix(length);
    if (record.starts_with("path=")) extension->name = record.substr(record.find('=') + 1);
    if (!record.starts_with("size=")) continue;
    if (!parse_number(record.substr(record.find('=') + 1), &n) || n < 0) return false;
    extension->size = static_cast<std::uint64_t>(n);
  }
  return true;
}

Failure read_extension(PartSource& tar, const TarMember& member, char type, Extension* extension) {
  const auto damaged = [&](const char* what) {
    return Failure{Error::bad_message,
                   fmt::format("{} is damaged at offset {}: an extended header {}", tar.name(), member.offset, what)};
  };
  if (member.size > kTarExtensionBytesMax) return damaged("is too long");
  const auto content = tar.read(member.offset, member.size);
  if (!content) return content.failure();
  if (type == kLongName) extension->name = up_to_zero(*content);
  return type == kLongName || parse_pax(*content, extension) ? Failure{} : damaged("cannot be read");
}
}  // namespace

std::string tar_header(const TarMember& member, std::int64_t time_s) {
  std::string block(kTarBlock, '\0');
  const auto set = [&](std::size_t at, const std::string& text) { text.copy(&block.at(at), kTarBlock - at); };
  set(0, member.name);
  set(kMode, "0000640");
  set(kOwner, "0000000");
  set(kGroup, "0000000");
  if (member.size >> 33 == 0) {
    set(kSize, fmt::format("{:011o}", member.size));
  } else {
    block[kSize] = kBase256;
    save(&block[kTime - 8], __builtin_bswap64(member.size));
  }
  set(kTime, fmt::format("{:011o}", time_s));
  set(kType, "0");
  set(kTarMagic, "ustar  ");
  set(kSum, fmt::format("{:07o}", header_sum(block)));
  return block;
}

bool is_tar_header(Bytes block) { return octal(block.substr(kSum, kType - kSum)) == header_sum(block); }

Result<std::vector<TarMember>> list_tar(PartSource& tar) {
  std::vector<TarMember> files;
  Extension extension;
  for (std::uint64_t at = 0; at + kTarBlock <= tar.size();) {
    const auto block = tar.read(at, kTarBlock);
    if (!block) return block.failure();
    if (!is_tar_header(*block)) break;
    const char type = (*block)[kType];
    const bool extends = type == kPax || type == kGlobalPax || type == kLongName || type == kLongLink;
    TarMember member{name_in(*block), size_in(*block), at + kTarBlock};
    if (!extends) {
      if (!extension.name.empty()) member.name = extension.name;
      member.size = extension.size.value_or(member.size);
      extension = {};
    }
    if (member.size > tar.size() - member.offset)
      return Failure{Error::bad_message, tar.name() + " is cut off within '" + member.name + "'"};
    if (type == kPax || type == kLongName) {
      if (Failure f = read_extension(tar, member, type, &extension)) return f;
    }
    at = member.offset + member.size + tar_padding(member.size);
    if (type == '0' || type == '\0' || type == kContiguous) files.push_back(std::move(member));
  }
  return files;
}

}  // namespace ndb::feed
