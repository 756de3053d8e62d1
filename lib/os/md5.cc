#include "os/md5.h"

#include <openssl/evp.h>

#include "base/text.h"

namespace ndb::os {

std::string md5_hex(Bytes bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  std::string text;
  if (EVP_Digest(bytes.data(), bytes.size(), digest, &size, EVP_md5(), nullptr) == 1)
    put_hex_digits({reinterpret_cast<const char*>(digest), size}, &text);
  return text;
}

}  // namespace ndb::os
