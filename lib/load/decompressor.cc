#include "load/decompressor.h"

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/check.h"
#include "base/text.h"

namespace ndb::loading {

namespace {

constexpr int kZstdWindowLog = 27;  // 128 MiB, as in zstd(1)

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor() {
    const int status = inflateInit2(&stream_, MAX_WBITS + 16);
    NDB_CHECK(status == Z_OK);
  }
  ~GzipDecompressor() override { inflateEnd(&stream_); }
  const char* name() const override { return "gzip"; }
  Failure unpack(Bytes* in, std::size_t most, std::string* out) override {
    if (complete_) in->remove_prefix(std::min(in->find_first_not_of('\0'), in->size()));  // padding
    if (complete_ && in->empty()) return {};
    if (complete_) inflateReset(&stream_);
    const std::size_t held = out->size();
    out->resize(held + most);
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in->data()));
    stream_.avail_in = static_cast<uInt>(in->size());
    stream_.next_out = reinterpret_cast<Bytef*>(out->data() + held);
    stream_.avail_out = static_cast<uInt>(most);
    const int status = inflate(&stream_, Z_NO_FLUSH);
    out->erase(out->size() - stream_.avail_out);
    in->remove_prefix(in->size() - stream_.avail_in);
    complete_ = status == Z_STREAM_END;
    if (complete_ || status == Z_OK || status == Z_BUF_ERROR) return {};
    return {Error::bad_message,
            fmt::format("its gzip data is damaged: {}", stream_.msg != nullptr ? stream_.msg : zError(status))};
  }

 private:
  z_stream stream_{};
};

class ZstdDecompressor final : public Decompressor {
 public:
  ZstdDecompressor() {
    NDB_CHECK(context_ != nullptr);
    ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, kZstdWindowLog);
  }
  ~ZstdDecompressor() override { ZSTD_freeDCtx(context_); }
  const char* name() const override { return "zstd"; }
  Failure unpack(Bytes* in, std::size_t most, std::string* out) override {
    if (complete_ && in->empty()) return {};
    const std::size_t held = out->size();
    out->resize(held + most);
    ZSTD_inBuffer from{in->data(), in->size(), 0};
    ZSTD_outBuffer to{out->data() + held, most, 0};
    const std::size_t status = ZSTD_decompressStream(context_, &to, &from);
    out->resize(held + to.pos);
    in->remove_prefix(from.pos);
    complete_ = status == 0;
    if (ZSTD_isError(status) == 0) return {};
    if (ZSTD_getErrorCode(status) == ZSTD_error_frameParameter_windowTooLarge) {
      return {Error::bad_message, fmt::format("its zstd window exceeds the limit of {} MiB; unpack it with zstd --long",
                                              1 << (kZstdWindowLog - 20))};
    }
    return {Error::bad_message, fmt::format("its zstd data is damaged: {}", ZSTD_getErrorName(status))};
  }

 private:
  ZSTD_DCtx* context_ = ZSTD_createDCtx();
};

}  // namespace

std::unique_ptr<Decompressor> Decompressor::make(Bytes start) {
  if (start.starts_with("\x1f\x8b\x08")) return std::make_unique<GzipDecompressor>();
  const bool skippable = start.size() >= 4 && (start[0] & 0xf0) == 0x50 && start.substr(1, 3) == "\x2a\x4d\x18";
  if (start.starts_with("\x28\xb5\x2f\xfd") || skippable) return std::make_unique<ZstdDecompressor>();
  return nullptr;
}

std::string advice_for_binary_file(Bytes start) {
  if (start.starts_with("PK\x03\x04")) return "it is a workbook or a ZIP archive; save the sheet as CSV, or unpack it";
  if (start.starts_with("\xd0\xcf\x11\xe0")) return "it is an Excel workbook; save the sheet as CSV";
  if (start.starts_with("\xfd\x37zXZ")) return "it is compressed with xz; pass it through xzcat";
  if (start.starts_with("BZh") && start.size() > 4 && start.substr(4).starts_with("1AY&SY"))
    return "it is compressed with bzip2; pass it through bzcat";
  if (start.starts_with("PAR1\x15")) return "it is a Parquet file; export it as CSV";
  if (start.starts_with("PGDMP\x01")) return "it is an archive of pg_dump; export the rows with COPY";
  if (start.starts_with(Bytes("SQLite format 3\0", 16))) return "it is a database of SQLite; export the rows as CSV";
  if (start.size() > 263 && start.substr(257, 6) == Bytes("ustar\0", 6)) return "it is a tar archive; unpack it";
  if (start.size() > 265 && start.substr(257, 8) == Bytes("ustar  \0", 8)) return "it is a tar archive; unpack it";
  return {};
}

}  // namespace ndb::loading
