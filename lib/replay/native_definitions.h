// Turns the tables of a native backup into definitions of this cluster, and notes what it cannot keep.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "meta/tablespaces.h"
#include "native/row.h"

namespace ndb::restore {

inline std::string full_name(const native::Table& t) { return t.database + "." + t.name; }

class NativeDefinitions {
 public:
  explicit NativeDefinitions(const native::Backup& backup) : backup_(backup) {}  // it must outlive this

  // Programs that use NDB's own API can store more characters in a column than MySQL would, and bytes that are no
  // text. Their columns must still take them, so the rows of such a table are looked at first.
  static bool depends_on_rows(const native::Table& t);
  void see(const native::Table& t, const native::StoredRow& row);

  // Foreign keys name their parents by full_name().
  Result<meta::Table> define(const native::Table& t);
  meta::DiskObjects disk_objects() const;
  // One sentence for each kind that these tables have, by their ids. A loss changes a value, a comparison or a
  // constraint, and a difference only how the table is stored.
  std::vector<std::string> losses(const std::set<std::uint32_t>& tables) const { return describe(losses_, tables); }
  std::vector<std::string> differences(const std::set<std::uint32_t>& tables) const {
    return describe(differences_, tables);
  }

 private:
  using Findings = std::map<std::string, std::set<std::uint32_t>>;
  struct Texts {  // of one column
    std::uint32_t characters = 0;
    bool valid = true;
  };
  Result<meta::Column> define_column(const native::Table& t, std::size_t number);
  void set_collation_of(const native::Table& t, std::size_t number, meta::Column* to);
  void set_placement(const native::Table& t, meta::Table* to);
  void add_foreign_keys(const native::Table& t, meta::Table* to);
  void lose(const native::Table& t, const std::string& what) { losses_[what].insert(t.id); }
  void differ(const native::Table& t, const std::string& what) { differences_[what].insert(t.id); }
  std::vector<std::string> describe(const Findings& findings, const std::set<std::uint32_t>& tables) const;

  const native::Backup& backup_;
  std::map<std::uint32_t, std::vector<Texts>> texts_;  // by table and column
  Findings losses_, differences_;
};

}  // namespace ndb::restore
