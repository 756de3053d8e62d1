#include "follow/merge.h"

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"

namespace ndb::follow {

namespace {

std::uint64_t identity_at(const TableState& t, int column) {
  return t.identity.columns[static_cast<std::size_t>(column)];
}

const meta::Column* column_of(const TableState& t, std::uint64_t identity) {
  const int i = t.column(identity);
  return i < 0 ? nullptr : &t->columns[static_cast<std::size_t>(i)];
}

bool same_attributes(meta::Column a, const meta::Column& b) {
  a.name = b.name;
  a.old_rows = b.old_rows;
  return a == b;
}

template <class Item>
void merge_list(std::vector<Item>* here, const std::vector<Item>& before, const std::vector<Item>& after) {
  if (*here == before) return void(*here = after);
  const auto remove = [&](const Item& x) { std::erase_if(*here, [&](auto& y) { return same_name(x.name, y.name); }); };
  for (const Item& x : before) {
    if (std::ranges::none_of(after, [&](auto& y) { return x.name == y.name; })) remove(x);
  }
  for (const Item& x : after) {
    if (std::ranges::count(before, x) + std::ranges::count(*here, x) != 0) continue;
    remove(x);
    here->push_back(x);
  }
}

TableState merged_columns(const TableState& here, const TableState& before, const TableState& after) {
  meta::Table t;
  std::vector<std::uint64_t> identities;
  for (const bool own : {false, true}) {
    for (const std::uint64_t id : (own ? here : after).identity.columns) {
      const meta::Column *h = column_of(here, id), *b = column_of(before, id), *a = column_of(after, id);
      if ((b != nullptr && (h == nullptr || a == nullptr)) || (own && a != nullptr)) continue;
      meta::Column c = a == nullptr || (b != nullptr && same_attributes(*a, *b)) ? *h : *a;
      c.name = a == nullptr || (b != nullptr && a->name == b->name) ? h->name : a->name;
      while (t.column(c.name) >= 0) c.name += "_2";
      t.columns.push_back(std::move(c));
      identities.push_back(id);
    }
  }
  return {meta::Definition(std::move(t)), {1, std::move(identities)}};
}

}  // namespace

TableState by_names(const meta::Table& t) { return {meta::Definition(t), identity_by_names(t)}; }

TableState matched(const meta::Table& t, std::initializer_list<TableState> others) {
  TableState result{meta::Definition(t), {1}};
  for (std::size_t i = 0; i < t.columns.size(); i++) result.identity.columns.push_back(~i);  // for those without one
  for (const TableState& other : others) {
    for (std::size_t i = 0; other && i < t.columns.size(); i++) {
      const int same = other->column(t.columns[i].name);
      if (same >= 0 && result.identity.columns[i] == ~i && result.column(identity_at(other, same)) < 0)
        result.identity.columns[i] = identity_at(other, same);
    }
  }
  return result;
}

TableState aligned(TableState other, const TableState& other_base, const TableState& here, const TableState& base) {
  for (std::size_t i = 0; other && i < other->columns.size(); i++) {
    std::uint64_t& id = other.identity.columns[i];
    const meta::Column* old = column_of(other_base, id);
    const int kept = old != nullptr ? base->column(old->name) : -1, same = here->column(other->columns[i].name);
    const bool added_in_both = old == nullptr && same >= 0 && base.column(identity_at(here, same)) < 0;
    id = kept >= 0 ? identity_at(base, kept) : added_in_both ? identity_at(here, same) : ~i;
  }
  return other;
}

meta::Table renumbered(const TableState& from, const TableState& to) {
  meta::Table t = from ? meta::rules::as_defined(*from.table) : meta::Table();
  std::vector<int> places;
  for (std::size_t c = 0; c < t.columns.size(); c++) {
    const meta::Column* column = column_of(to, from.identity.columns[c]);
    const bool is_gone = column == nullptr || (is_dropped(*column) && std::ranges::count(t.primary_key, c) == 0);
    places.push_back(is_gone ? -1 : to.column(from.identity.columns[c]));
  }
  const auto loses_name = [&](std::uint16_t c) {
    return c >= places.size() || places[c] < 0 || t.columns[c].name != to->columns[std::size_t(places[c])].name;
  };
  // The expression of a check names its columns.
  std::erase_if(t.checks, [&](const meta::Check& check) { return std::ranges::any_of(check.columns, loses_name); });
  renumber_columns(places, &t);
  for (meta::ForeignKey& key : t.foreign) key.unchecked = false;
  t.columns = to->columns;
  return t;
}

TableState merged(const TableState& here, const TableState& before, const TableState& after) {
  const TableState columns = merged_columns(here, before, after);
  meta::Table t = renumbered(here, columns);
  const meta::Table b = renumbered(before, columns), a = renumbered(after, columns);
  const auto take = [&](auto... members) {
    ((a.*members != b.*members ? void(t.*members = a.*members) : void()), ...);
  };
  using T = meta::Table;
  take(&T::primary_key, &T::distribution_key, &T::balance, &T::fully_replicated, &T::comment, &T::server_image,
       &T::server_rule, &T::first_number, &T::collation, &T::on_disk, &T::tablespace);
  if (!same_place(a, b)) take_name(&t, a);
  merge_list(&t.unique, b.unique, a.unique);
  merge_list(&t.fulltext, b.fulltext, a.fulltext);
  merge_list(&t.ordered, b.ordered, a.ordered);
  merge_list(&t.foreign, b.foreign, a.foreign);
  merge_list(&t.checks, b.checks, a.checks);
  return {meta::Definition(std::move(t)), columns.identity};
}

bool same_content(const TableState& one, const TableState& other) {
  const TableState a = as_declared(one), b = as_declared(other);
  const auto in_both = [&](std::uint64_t id) {
    const meta::Column *x = column_of(a, id), *y = column_of(b, id);
    return y != nullptr && x->name == y->name && same_attributes(*x, *y);
  };
  const auto content = [&](const TableState& state) {
    meta::Table t = renumbered(state, b);
    const auto sort = [](auto&... lists) { (std::ranges::sort(lists, {}, [](auto& x) { return x.name; }), ...); };
    sort(t.unique, t.ordered, t.foreign, t.checks);
    t.first_number = 0;
    t.server_image = t.server_rule = t.tablespace = "";
    return t;
  };
  return a->columns.size() == b->columns.size() && std::ranges::all_of(a.identity.columns, in_both) &&
         content(a) == content(b);
}

}  // namespace ndb::follow
