// Requests about databases.
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

Result<meta::Database> database_in(const Request& r) {
  const auto found = meta::collation_named(r.has("collation") ? r.text("collation") : "binary");
  if (!found) return found.failure();
  const meta::DatabaseDetails details{std::string(r.text("server_collation")), std::string(r.text("comment"))};
  if (auto wrong = wrong_details(details); !wrong.empty()) return {Error::bad_definition, std::move(wrong)};
  meta::Database d{std::string(r.text("database")), {}, false, details};
  set_default_collation(&d, found->collation);
  return d;
}

}  // namespace

void ndb_create_database(Context& context, Session& s, const Request& r) {
  const auto d = database_in(r);
  if (!d) return context.complain(s, r, d.failure());
  change(context, s, r, meta::CreateDatabase{*d, r.number("if_not_exists") != 0});
}

void ndb_alter_database(Context& context, Session& s, const Request& r) {
  const auto d = database_in(r);
  if (!d) return context.complain(s, r, d.failure());
  change(context, s, r, meta::AlterDatabase{*d});
}

void ndb_drop_database(Context& context, Session& s, const Request& r) {
  const auto d = database_in(r);
  if (!d) return context.complain(s, r, d.failure());
  change(context, s, r, meta::DropDatabase{d->name, r.number("if_exists") != 0, r.number("unchecked") != 0});
}

}  // namespace ndb::mgmt
