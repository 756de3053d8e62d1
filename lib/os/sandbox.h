// The systemd units of the packages hide /home, /root and /run/user from the servers, and make /usr, /etc and /boot
// read-only. An operator sees nothing wrong with a directory there, so errors name the unit, which sets NDB_UNIT.
#pragma once
#include <string>

#include "base/errors.h"

namespace ndb::os {

// If the unit is why `path` fails with this errno: a sentence that says how to open it. Else `otherwise`.
std::string sandbox_advice(const std::string& path, int error, const std::string& otherwise = {});

// A server that restarts itself stays in the namespaces of its first start. If those hide the users from it, it could
// admit no member of its group, so it should end with this failure: systemd then starts it as the unit says today.
// REQUIRES: daemonise() has not been called.
Failure check_restart_in_unit();

}  // namespace ndb::os
