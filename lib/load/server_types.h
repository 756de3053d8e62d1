// Values of those types of MariaDB that the cluster stores as wider ones (meta/field_notes.h).
#pragma once
#include <optional>

#include "meta/field_notes.h"
#include "store/value.h"

namespace ndb::loading {

// The stored bytes of a UUID or an address in its usual spelling. Nothing: the text is none.
std::optional<std::string> bytes_of_text(const schema::FieldNote& note, Bytes text);
// Rounds the value as MariaDB does. False: the type excludes it.
bool fit_to_type(const schema::FieldNote& note, const meta::Column& column, store::Value* value, std::string* room);

}  // namespace ndb::loading
