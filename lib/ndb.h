// The C++ API. docs/CLIENTS.md introduces it; client/cluster.h describes tables, transactions and scans.
#pragma once
#include "admin/connect.h"
#include "admin/schema.h"
#include "cli/connect.h"
#include "client/reads/aggregate.h"
#include "client/cluster.h"
#include "client/feed_reader.h"
#include "client/reads/index_range.h"
#include "client/side_table.h"
#include "client/reads/snapshot.h"
#include "handler/scan.h"
#include "store/filter.h"
#include "store/text.h"
