// The state of a view is the text of its file.
#include <sp_cache.h>

#include <fstream>

#include "discovery.h"
#include "local_objects.h"
#include "hiding_tables.h"
#include "local_tables.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kViewHead = "TYPE=VIEW\n";

class Views final : public LocalObjects {
 public:
  explicit Views(THD* thd) : thd_(thd) {}

  Result<ObjectNames> list(const std::vector<std::string>& databases, const meta::Catalog&) override {
    ObjectNames views;
    for (const std::string& database : databases) {
      for (const std::string& name : names_in(database, reg_ext)) {
        if (is_view_file(path_of(database, name, reg_ext))) views.insert({"VIEW", database, name});
      }
    }
    return views;
  }

  Result<Objects> read(const ObjectNames& names) override {
    Objects views;
    for (const ObjectName& view : names) {
      const std::string path = path_of(view.database, view.name, reg_ext);
      if (!is_view_file(path)) continue;
      Result<std::string> text = os::read_file(path);
      if (!text) return text.failure();
      views[view] = std::move(*text);
    }
    return views;
  }

  // A local table of the same name stays.
  bool has_place(const ObjectName& view, Bytes state, const meta::Catalog& catalog) const override {
    const std::string path = path_of(view.database, view.name, reg_ext);
    if (!LocalObjects::has_place(view, state, catalog) || !state.starts_with(kViewHead)) return false;
    note_view_of_cluster({view.database, view.name}, is_local_table({view.database, view.name}));
    return !os::exists(path) || is_view_file(path);
  }

  std::string definition(Bytes state) const override {
    const std::size_t line = state.find("\ntimestamp=");
    const std::size_t next = state.find('\n', line + 1);
    if (line == Bytes::npos || next == Bytes::npos) return std::string(state);
    return std::string(state.substr(0, line)).append(state.substr(next));
  }

  void note_absence(const ObjectName& view) override { note_view_of_cluster({view.database, view.name}, false); }

  Failure write(const ObjectChanges& changes, const meta::Catalog&) override {
    SCOPE_EXIT([] { sp_cache_invalidate(); });
    for (const auto& [view, text] : changes) {
      const std::string path = path_of(view.database, view.name, reg_ext);
      if (!text && !is_view_file(path)) continue;
      if (Failure f = keep_definition_still(thd_, view.database, view.name)) return f;
      if (Failure f = text ? os::write_file_atomically(path, *text, 0660) : os::remove_file(path)) return f;
      forget_share(thd_, {view.database, view.name});
      forget_cached_queries(thd_, lex_string(view.database));
    }
    return {};
  }

 private:
  THD* thd_;
};

}  // namespace

bool is_view_file(const std::string& path) {
  std::string head(kViewHead.size(), '\0');
  return std::ifstream(path).read(head.data(), std::ssize(head)) && head == kViewHead;
}

std::unique_ptr<LocalObjects> local_views(THD* thd) { return std::make_unique<Views>(thd); }

}  // namespace ndb::mariadb
