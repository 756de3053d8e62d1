// The users that a server without a certificate admits: its own, root, and the members of the group `ndb`
// (docs/decisions/0074-local-users.md).
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>

namespace ndb::os {

inline constexpr const char* kServerGroup = "ndb";

// Whether it is root, or the user of this process. Does not wait.
bool is_own_user_or_root(uid_t user);
// Why a server refuses this user; empty if it does not. Nothing stands for a user who could not be determined.
// Asks the user database each time, and waits for it: a new member gets in without a restart or a login.
std::string refusal_of_user(std::optional<uid_t> user);

// Whether this process has a user namespace of its own, but shares the network, as under PrivateUsers of systemd.
// All users that the namespace does not map then look like one.
bool are_users_hidden();
bool runs_in_server_group();  // as its primary group

}  // namespace ndb::os
