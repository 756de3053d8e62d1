// InnoDB's tables of stop words. A new full-text index copies the words, because all clients must agree on them.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// Gives the index the words of the table that InnoDB's variables name, if any. As in InnoDB, a table that does not suit
// is no error; it draws a warning. A failure may leave its error in the session.
Failure take_stop_words(THD* thd, meta::FullTextIndex* index);

}  // namespace ndb::mariadb
