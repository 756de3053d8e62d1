# ha_ndb.so, the storage engine for MariaDB. It is built once scripts/mariadb has fetched the server's headers. The folder
# mariadb/ beside the programs then holds it, its configuration, and a link to the server that it fits.
set(NDB_MARIADB ${CMAKE_SOURCE_DIR}/build/mariadb CACHE PATH "what scripts/mariadb has fetched")
file(GLOB_RECURSE engine_sources CONFIGURE_DEPENDS mariadb/*.cc)
if(NOT engine_sources OR NOT EXISTS ${NDB_MARIADB}/version OR CMAKE_CROSSCOMPILING)
  return()
endif()
if(NDB_SANITIZE AND NOT NDB_SANITIZE STREQUAL "address")  # scripts/sanitize preloads only this runtime into the server
  return()
endif()
file(REAL_PATH ${NDB_MARIADB} server)  # names the version, so another one is compiled anew

add_library(ha_ndb MODULE ${engine_sources})
set_target_properties(ha_ndb PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY mariadb CXX_VISIBILITY_PRESET default
                      UNITY_BUILD ${NDB_UNITY} UNITY_BUILD_BATCH_SIZE ${NDB_UNITY_FILES})
target_precompile_headers(ha_ndb PRIVATE mariadb/mariadb_headers.h)
target_include_directories(ha_ndb PRIVATE mariadb mariadb/catalog mariadb/ddl mariadb/hooks mariadb/objects mariadb/pushdown
                           mariadb/binlog mariadb/membership mariadb/read mariadb/write)
target_compile_definitions(ha_ndb PRIVATE MYSQL_DYNAMIC_PLUGIN DBUG_OFF NDEBUG)
target_include_directories(ha_ndb SYSTEM PRIVATE ${server}/dev/usr/include/mariadb/server ${server}/source/sql
                           ${server}/source/include ${server}/source/wsrep-lib/include ${server}/source/wsrep-lib/wsrep-API
                           ${server}/source/wsrep-lib/wsrep-API/v26)
file(GLOB services ${server}/dev/usr/lib/*/libmysqlservices.a)
target_link_libraries(ha_ndb PRIVATE ${engine_libraries} ZLIB::ZLIB ${services})
# exports.map hides all functions, so the compiler may inline them.
target_compile_options(ha_ndb PRIVATE -fno-semantic-interposition -fno-plt)
target_link_options(ha_ndb PRIVATE -Wl,--version-script=${CMAKE_SOURCE_DIR}/mariadb/exports.map)
set_target_properties(ha_ndb PROPERTIES LINK_DEPENDS ${CMAKE_SOURCE_DIR}/mariadb/exports.map)

configure_file(mariadb/ndb.cnf mariadb/ndb.cnf COPYONLY)
file(CREATE_LINK ${server}/root ${CMAKE_BINARY_DIR}/mariadb/server SYMBOLIC)
install(TARGETS ha_ndb LIBRARY DESTINATION lib/mysql/plugin OPTIONAL)
install(FILES mariadb/ndb.cnf DESTINATION share/ndb-tools)
