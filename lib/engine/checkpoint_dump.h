// A redo file or a checkpoint as text, for `ndb-node --dump`.
#pragma once
#include "store/dumped_file.h"

namespace ndb::store {

std::string dump_store_file(const DumpedFile& file);  // empty: it is neither

}  // namespace ndb::store
