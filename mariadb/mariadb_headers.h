// The headers of MariaDB, in the order that they need. They are precompiled.
#pragma once
#define MYSQL_SERVER 1

// clang-format off
#include <my_global.h>
#include <sql_priv.h>
#include <sql_class.h>
#include <compat56.h>
#include <datadict.h>
#include <key.h>
#include <partition_info.h>
#include <scope.h>
#include <sql_base.h>
#include <sql_db.h>
#include <sql_plugin.h>
#include <sql_select.h>
#include <sql_show.h>
#include <sql_table.h>
#include <sql_type_json.h>
#include <table_cache.h>
#include <tztime.h>
#include <mysql/plugin_audit.h>
// clang-format on
