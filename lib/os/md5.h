// For the formats of other programs that have this checksum. It protects against no attacker.
#pragma once
#include <string>

#include "base/bytes.h"

namespace ndb::os {

std::string md5_hex(Bytes bytes);  // empty if OpenSSL is set up without MD5

}  // namespace ndb::os
