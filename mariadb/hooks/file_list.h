// information_schema.FILES: the data files and undo files of Disk Data, as ndbinfo.files has them.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void list_disk_files(bool lists);  // false: before the plugin is unloaded

}  // namespace ndb::mariadb
