#include "conversions.h"

#include "definition.h"
#include "field_codec.h"
#include "store/domain.h"

namespace ndb::mariadb {
namespace {

using enum Conversion;

Conversion widens_if(bool fits) { return fits ? widens : may_refuse; }
Conversion only_if(bool fits) { return fits ? widens : needs_copy; }

bool is_string(Form form) { return form == Form::padded || form == Form::varying || form == Form::blob; }
bool has_free_digits(const Field& real) { return real.decimals() >= FLOATING_POINT_DECIMALS; }
bool loses_sign(const Field& from, const Field& to) { return to.is_unsigned() && !from.is_unsigned(); }

bool is_same_type(const Field& from, const Field& to, Form form) {
  const bool has_length = form != Form::integer && form != Form::year && form != Form::enumeration && form != Form::set;
  const bool same_length = !has_length || from.field_length == to.field_length;
  return from.type_handler()->type_handler_base_or_self() == to.type_handler()->type_handler_base_or_self() &&
         from.pack_length() == to.pack_length() && same_length && from.decimals() == to.decimals() &&
         from.charset() == to.charset() && from.is_unsigned() == to.is_unsigned() &&
         (form != Form::year || from.field_length == to.field_length) &&
         (typelib_of(from) == nullptr || members_of(from) == members_of(to));
}

bool gains_characters(const Field& from, const Field& to) {
  return view_of(from.charset()->cs_name) == "utf8mb3" && view_of(to.charset()->cs_name) == "utf8mb4";
}

// From utf8mb3 to utf8mb4, with the same rules of comparison.
bool only_adds_characters(const Field& from, const Field& to, Form form) {
  if (!gains_characters(from, to) || !Charset(from.charset()).eq_collation_specific_names(to.charset())) return false;
  if (form == Form::varying) return to.char_length() >= from.char_length();
  if (form == Form::padded) return to.char_length() == from.char_length();
  return form == Form::blob && to.pack_length() == from.pack_length();
}

// No expression can tell the old values from the new ones, unless it has computed them.
bool only_adds_values(const Field& from, const Field& to, Form form) {
  if (to.vcol_info != nullptr) return false;
  if (from.charset() != to.charset()) return only_adds_characters(from, to, form);
  if (form == Form::varying) return to.field_length > from.field_length;
  if (typelib_of(from) == nullptr || from.pack_length() != to.pack_length()) return false;
  const auto before = members_of(from), after = members_of(to);
  if (!before || !after || store::error_member(*before) != store::error_member(*after)) return false;
  return std::ranges::mismatch(*before, *after).in1 == before->end();
}

int whole_digits(const Field& number, Form form) {
  constexpr int kOfBytes[] = {0, 3, 5, 8, 10, 0, 0, 0, 20};
  if (form == Form::integer) return kOfBytes[number.pack_length()];
  return static_cast<int>(static_cast<const Field_new_decimal&>(number).precision) - number.decimals();
}

// The cluster has no UNSIGNED fractions and no FLOAT(M,D), so it could not test them.
Conversion from_exact_number(const Field& from, Form form, const Field& to, Form new_form) {
  if (new_form == Form::integer && form == Form::integer) {
    const uint sign = from.is_unsigned() && !to.is_unsigned() ? 1 : 0;
    return widens_if(!loses_sign(from, to) && to.pack_length() >= from.pack_length() + sign);
  }
  if (new_form == Form::decimal && !loses_sign(from, to))
    return widens_if(whole_digits(to, new_form) >= whole_digits(from, form) && to.decimals() >= from.decimals());
  if (new_form == Form::float64) return only_if(has_free_digits(to) && !loses_sign(from, to));
  const bool to_text = (new_form == Form::padded || new_form == Form::varying) && to.has_charset();
  if (!to_text || !collation_of(to.charset()) || (from.flags & ZEROFILL_FLAG) != 0) return needs_copy;
  if (to.char_length() == 0) return needs_copy;  // the cluster stores it with a length of one
  return widens_if(static_cast<int>(to.char_length()) >= whole_digits(from, form) + from.decimals() + 3);
}

std::uint64_t bytes_of_blob(const Field& blob) {
  return (std::uint64_t{1} << 8 * static_cast<const Field_blob&>(blob).pack_length_no_ptr()) - 1;
}

Conversion between_strings(const Field& from, Form form, const Field& to, Form new_form) {
  const bool same_charset = my_charset_same(from.charset(), to.charset()) != 0;
  const bool are_known =
      from.has_charset() && to.has_charset() && collation_of(from.charset()) && collation_of(to.charset());
  const bool can_transcode = same_charset || are_known || gains_characters(from, to);
  if (!can_transcode || (form == Form::blob && new_form != Form::blob)) return needs_copy;
  const bool has_all_characters = same_charset || view_of(to.charset()->cs_name) == "utf8mb4";
  // No other character set has the bytes above 127 that a column of ascii may hold.
  const bool is_ascii = view_of(from.charset()->cs_name) == "ascii";
  if (is_ascii && collation_of(from.charset()).has_value() != collation_of(to.charset()).has_value()) return needs_copy;
  const Conversion with_room = widens_if(same_charset || !is_ascii);
  if (new_form == Form::blob) {
    const std::uint64_t bytes = form == Form::blob ? bytes_of_blob(from) : from.field_length;
    const std::uint64_t growth = same_charset || from.charset()->mbmaxlen > 1 ? 1 : 3;  // of a character in UTF-8
    const bool has_room = bytes_of_blob(to) >= std::min<std::uint64_t>(bytes * growth, UINT32_MAX);
    return has_all_characters && has_room ? with_room : needs_copy;
  }
  if (to.char_length() >= from.char_length() && has_all_characters) return with_room;
  const bool is_tested = (are_known || !to.has_charset()) && to.char_length() != 0;
  return is_tested && new_form == Form::varying ? may_refuse : needs_copy;
}

// The cluster stores the texts of the members, those of a SET in their order.
Conversion between_members(const Field& from, Form form, const Field& to) {
  auto before = members_of(from), after = members_of(to);
  if (!before || !after || from.charset() != to.charset()) return needs_copy;
  if (form == Form::set)
    std::erase_if(*after, [&](const std::string& member) { return std::ranges::count(*before, member) == 0; });
  const auto stays = [&](const std::string& member) { return std::ranges::count(*after, member) == 1; };
  const bool keeps_error = store::error_member(*before) == store::error_member(*after);
  return only_if(form == Form::set ? *before == *after : std::ranges::all_of(*before, stays) && keeps_error);
}

}  // namespace

Conversion conversion_of(const Field& from, const Field& to, sql_mode_t mode) {
  const std::optional<Form> form = form_of(from), new_form = form_of(to);
  if (!form || !new_form || from.compression_method() != to.compression_method()) return needs_copy;
  if (*form == *new_form && (is_same_type(from, to, *form) || only_adds_values(from, to, *form))) return none;
  if (from.compression_method() != nullptr) return needs_copy;
  if (from.type() == MYSQL_TYPE_GEOMETRY || to.type() == MYSQL_TYPE_GEOMETRY) return needs_copy;
  const bool takes_any_date = (mode & (MODE_NO_ZERO_DATE | MODE_NO_ZERO_IN_DATE)) == 0;
  switch (*form) {
    case Form::integer:
    case Form::decimal:
      return from_exact_number(from, *form, to, *new_form);
    case Form::float32:
    case Form::float64:
      return only_if(*new_form == *form && has_free_digits(to) && !loses_sign(from, to));
    case Form::bit:
      return only_if(*new_form == Form::bit && to.field_length >= from.field_length);
    case Form::date:
      return only_if(*new_form == Form::datetime && takes_any_date);
    case Form::time:
    case Form::datetime:
    case Form::timestamp:
      return only_if(*new_form == *form && to.decimals() >= from.decimals() && (takes_any_date || *form == Form::time));
    case Form::padded:
      if ((mode & MODE_PAD_CHAR_TO_FULL_LENGTH) != 0) return needs_copy;
      [[fallthrough]];
    case Form::varying:
    case Form::blob:
      return is_string(*new_form) ? between_strings(from, *form, to, *new_form) : needs_copy;
    case Form::enumeration:
    case Form::set:
      if (*new_form == *form) return between_members(from, *form, to);
      if (*new_form != Form::varying || from.charset() != to.charset() || !collation_of(to.charset()))
        return needs_copy;
      return only_if(to.char_length() >= from.char_length() &&
                     store::error_member(members_of(from).value_or(std::vector<std::string>())).empty());
    default:
      return needs_copy;
  }
}

}  // namespace ndb::mariadb
