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

struct Database {
  std::string name;
  Collation collation = Collation::none;  // front ends give it to new tables that name none
  bool dropping = false;                  // its tables are sealed, and it goes with the last one
  friend bool operator==(const Database&, const Database&) = default;
};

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
