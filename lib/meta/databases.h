// The databases of a catalog. The default database always exists, and is not among them.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "meta/collation.h"

namespace ndb::meta {

struct Catalog;
struct Table;

// Options of a database that the cluster only stores. They need kLevelWithDatabaseDetails.
struct DatabaseDetails {
  static constexpr std::size_t kCommentBytesMax = 1024;  // MariaDB's buffer holds no more

  std::string server_collation{};  // MariaDB's name of the default collation, if Database::collation cannot say it
  std::string comment{};
  bool any() const { return !server_collation.empty() || !comment.empty(); }
  friend bool operator==(const DatabaseDetails&, const DatabaseDetails&) = default;
};

struct Database {
  std::string name;
  Collation collation = Collation::none;  // front ends give it to new tables that name none
  bool dropping = false;                  // its tables are sealed, and it goes with the last one
  DatabaseDetails details{};
  friend bool operator==(const Database&, const Database&) = default;
};

// A command (meta/command.h).
struct CreateDatabase {
  Database database;
  bool if_not_exists = false;
};

inline bool same_options(const Database& a, const Database& b) {
  return a.collation == b.collation && a.details == b.details;
}
// Clients of release 1.1 read all databases, so a collation that they do not know is kept as `server_collation`.
void set_default_collation(Database* d, Collation c);
Collation default_collation(const Database& d);
Database at_level(Database d, std::uint8_t feature_level);  // without what that level cannot store
std::string wrong_details(const DatabaseDetails& details);  // empty = fine, else a sentence
std::string storable_comment(std::string_view comment);     // as much of it as fits, on one line

// Copies share the list.
class Databases {
 public:
  static constexpr std::size_t kMax = 4096;

  const std::vector<Database>& all() const;  // ascending by name in lower case
  bool empty() const { return all().empty(); }
  const Database* find(std::string_view name) const;
  // The one with the longest name that `name` begins with, followed by a dot and more. Null: none.
  const Database* in_front_of(std::string_view name) const;
  void put(Database d);
  void erase(std::string_view name);
  friend bool operator==(const Databases& a, const Databases& b) { return a.all_ == b.all_ || a.all() == b.all(); }

  friend void decode(Reader& r, Databases* databases);  // malformed: the reader is bad()

 private:
  std::shared_ptr<const std::vector<Database>> all_;
};

void encode(Writer& w, const Database& d);
void decode(Reader& r, Database* d);
void encode(Writer& w, const Databases& databases);

// The tables of users in a database, ascending by id. An empty name means the default database.
std::vector<const Table*> tables_in(const Catalog& c, std::string_view database);
// Gives a new table a name that a person wrote, "table" or "database.table". If no database has the name in front of a
// dot, the dot is a part of the table's name.
void place_by_name(const Databases& databases, std::string_view name, Table* t);
// The quoted name by which a statement finds this table while `current` is its database: "t" or "shop"."t".
std::string written_name(const Catalog& c, const std::string& table, std::string_view current);

}  // namespace ndb::meta
