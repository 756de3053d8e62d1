// The systemd units of the packages hide /home, /root and /run/user from the servers, and make /usr, /etc and /boot
// read-only. An operator sees nothing wrong with a directory there, so errors name the unit, which sets NDB_UNIT.
#pragma once
#include <string>

namespace ndb::os {

// If the unit is why `path` fails with this errno: a sentence that says how to open it. Else `otherwise`.
std::string sandbox_advice(const std::string& path, int error, const std::string& otherwise = {});

}  // namespace ndb::os
