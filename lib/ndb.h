// The C++ API. docs/CPP.md introduces it; client/cluster.h describes tables, transactions and scans.
#pragma once
#include "admin/connect.h"
#include "admin/schema.h"
#include "cli/connect.h"
#include "client/cluster.h"
#include "client/feed_reader.h"
#include "client/index_range.h"
#include "client/side_table.h"
#include "client/snapshot.h"
#include "store/decimal.h"
#include "store/filter.h"
#include "store/long_value.h"
#include "store/text.h"
