// UUID_SHORT() that differs between the servers of a cluster, whatever their server_id.
//
// MariaDB counts upwards from `server_id << 56 | start time << 24`. Here the lower 24 bits hold the server's number in
// the cluster and a counter, whose overflow goes to the upper bits. A server gets a new number at each start, and the
// numbers go round. So a value returns only if a server has drawn more than 32,768 a second on average, and another
// gets its number before the clock has caught up.
#pragma once

namespace ndb::mariadb {

void replace_uuid_short(bool on);  // REQUIRES: no session runs

}  // namespace ndb::mariadb
