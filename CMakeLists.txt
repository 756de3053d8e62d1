cmake_minimum_required(VERSION 4.4)
file(STRINGS lib/cli/version.h version REGEX kToolVersion)
string(REGEX MATCH "[0-9]+[0-9.]+" version "${version}")
project(ndb-tools VERSION ${version} LANGUAGES CXX)

# Sources are found by folder: lib/<folder>/*.cc is the library ndb_<folder>, cmd/<tool>/*.cc the program <tool>,
# tests/unit/<folder>/*.cc the test program unit_<folder>. Adding a file needs no change here.
option(NDB_TESTS "build the tests" ON)
option(NDB_BENCH "build the benchmarks" ON)
include(cmake/compiler.cmake)

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)  # Asio, headers only
find_package(SQLite3 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)

# Every file reads the same standard headers. They are precompiled once for each level of optimisation. Programs are compiled like
# libraries (-fPIC), so that both can use the result.
set(CMAKE_CXX_COMPILE_OPTIONS_PIE ${CMAKE_CXX_COMPILE_OPTIONS_PIC})
file(CONFIGURE OUTPUT empty.cc CONTENT "")
foreach(level full light none)
  add_library(headers_${level} OBJECT ${CMAKE_BINARY_DIR}/empty.cc)
  target_precompile_headers(headers_${level} PRIVATE <algorithm> <array> <charconv> <chrono> <cmath> <deque> <functional> <map> <memory>
                            <mutex> <optional> <set> <span> <string> <unordered_map> <variant> <vector> <fmt/format.h>)
endforeach()
target_compile_options(headers_light PRIVATE $<$<CONFIG:Release>:-Og>)
target_compile_options(headers_none PRIVATE -O0 -U_FORTIFY_SOURCE)
target_precompile_headers(headers_none PRIVATE <CLI/CLI.hpp>)

# Sources that are compiled together may not use one name for two things, even if it is local to each.
function(ndb_compile_together)
  if(NDB_UNITY)
    set_target_properties(${ARGN} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${NDB_UNITY_FILES} PRECOMPILE_HEADERS_REUSE_FROM headers_full)
  endif()
endfunction()

# Code through which no row passes compiles in half the time with few optimisations.
function(ndb_optimise_lightly)
  foreach(target IN LISTS ARGN)
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-Og>)
    set_target_properties(${target} PROPERTIES PRECOMPILE_HEADERS_REUSE_FROM headers_light)
  endforeach()
endfunction()

# Of several copies of an inline function or a template, the linker takes the first for the whole program. Those of code that is
# not fully optimised are therefore private to it.
function(ndb_keep_copies_private)
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    set_property(TARGET ${ARGN} PROPERTY CXX_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/cmake/private-copies ${CMAKE_CXX_COMPILER_LAUNCHER})
    set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
  endif()
endfunction()

# Gives a target its sources. Those that read the command line are not optimised: that is done once, and the library for it takes
# ten seconds to optimise in each file.
function(ndb_add_sources target)
  foreach(source IN LISTS ARGN)
    file(STRINGS ${source} found REGEX "#include <CLI/CLI.hpp>" LIMIT_COUNT 1)
    if(found)
      add_library(${target}_options OBJECT ${source})
      target_include_directories(${target}_options PRIVATE lib cmd)
      target_compile_options(${target}_options PRIVATE -O0 -U_FORTIFY_SOURCE)
      target_precompile_headers(${target}_options REUSE_FROM headers_none)
      ndb_keep_copies_private(${target}_options)
      set(source $<TARGET_OBJECTS:${target}_options>)
    endif()
    target_sources(${target} PRIVATE ${source})
  endforeach()
endfunction()

# lib/<folder>/*.cc is the library ndb_<folder>; lib/LAYERS says what it is linked with.
function(ndb_library name)
  list(TRANSFORM ARGN PREPEND ndb_ OUTPUT_VARIABLE sees)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS lib/${name}/*.cc)
  # In the order of their names, so that subfolders do not decide which files are compiled together and inline each other.
  list(TRANSFORM sources REPLACE "^.*/([^/]+)$" "\\1|\\0")
  list(SORT sources)
  list(TRANSFORM sources REPLACE "^[^|]+[|]" "")
  if(sources)
    add_library(ndb_${name} STATIC)
    ndb_add_sources(ndb_${name} ${sources})
    target_include_directories(ndb_${name} PUBLIC lib)
    target_link_libraries(ndb_${name} PUBLIC ${sees})
    ndb_compile_together(ndb_${name})
  else()
    add_library(ndb_${name} INTERFACE)
    target_include_directories(ndb_${name} INTERFACE lib)
    target_link_libraries(ndb_${name} INTERFACE ${sees})
  endif()
endfunction()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lib/LAYERS)
file(STRINGS lib/LAYERS layers REGEX "^[a-z]+:")
foreach(layer IN LISTS layers)
  string(REGEX MATCHALL "[a-z]+" words ${layer})
  ndb_library(${words})
endforeach()
# The files through which a write by key passes are compiled as one, so that they inline each other.
if(NDB_UNITY)
  file(GLOB_RECURSE txn_sources lib/txn/*.cc)
  set_source_files_properties(${txn_sources} PROPERTIES UNITY_GROUP rest)
  list(FILTER txn_sources INCLUDE REGEX
       "/(client|context|coordinator|lock_table|operation|outcomes|participant|persistence|record_|redo_|replicas|replication|worker)[a-z_]*\\.cc$")
  set_source_files_properties(${txn_sources} PROPERTIES UNITY_GROUP path)
  set_target_properties(ndb_txn PROPERTIES UNITY_BUILD_MODE GROUP)
endif()
set(without_rows ndb_config ndb_connector ndb_info ndb_log ndb_mgmt ndb_objects ndb_sandbox ndb_servers ndb_view)
ndb_optimise_lightly(${without_rows})
ndb_keep_copies_private(${without_rows})
target_link_libraries(ndb_base PUBLIC fmt xxhash OpenSSL::Crypto)
target_link_libraries(ndb_client PUBLIC SQLite3::SQLite3)
target_link_libraries(ndb_connector PUBLIC mariadb)
target_link_libraries(ndb_disk PUBLIC uring)
target_link_libraries(ndb_feed PUBLIC OpenSSL::Crypto zstd)
target_link_libraries(ndb_load PUBLIC ZLIB::ZLIB zstd libboost_json.a)
target_link_libraries(ndb_log PUBLIC raft)
target_link_libraries(ndb_native PUBLIC OpenSSL::Crypto ZLIB::ZLIB)
target_link_libraries(ndb_os PUBLIC OpenSSL::SSL SQLite3::SQLite3 Threads::Threads)
target_link_libraries(ndb_sql PUBLIC SQLite3::SQLite3)

include(GNUInstallDirs)
add_custom_target(tools)  # the programs without the tests

# What a tool needs besides lib/cli. Without SQL and servers it starts fast.
set(ndb-apply_needs ndb_replay ndb_sql)
set(ndb-changes_needs ndb_binlog ndb_replay)
set(ndb-compare_needs ndb_connector)
set(ndb-import_needs ndb_load)
set(ndb-mgmd_needs ndb_mgmt)
set(ndb-node_needs ndb_node)
set(ndb-restore_needs ndb_replay)
set(ndb-sandbox_needs ndb_sandbox)
set(ndb-size_needs ndb_connector)
set(ndb-sql_needs ndb_sql ndb_load edit)
set(ndb-mgm_needs ndb_archive)

set(ndb-compat_folder ndb-compat)
file(GLOB tools RELATIVE ${CMAKE_SOURCE_DIR}/cmd CONFIGURE_DEPENDS cmd/*)
foreach(tool IN LISTS tools)
  file(GLOB sources CONFIGURE_DEPENDS cmd/${tool}/*.cc)
  if(sources)
    add_executable(${tool})
    ndb_add_sources(${tool} ${sources})
    target_include_directories(${tool} PRIVATE lib cmd)
    target_link_libraries(${tool} PRIVATE ndb_cli ${${tool}_needs})
    ndb_compile_together(${tool})
    add_dependencies(tools ${tool})
    install(TARGETS ${tool} RUNTIME DESTINATION bin/${${tool}_folder})
  endif()
endforeach()

ndb_optimise_lightly(ndb-cert ndb-config ndb-converge ndb-mgm ndb-mgmd ndb-nodegroup ndb-reorg ndb-sandbox ndb-size)
ndb_keep_copies_private(ndb-mgmd)  # the rows of a rebuild pass through its client

# ndb_sqlite.so, an extension for programs that use SQLite. It calls the SQLite of the program that loads it, so the
# sources of lib/sql are compiled for it once more, with another header.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS lib/sql/*.cc)
add_library(ndb_sqlite MODULE extension/ndb_sqlite.cc ${sources})
set_target_properties(ndb_sqlite PROPERTIES PREFIX "")
target_include_directories(ndb_sqlite BEFORE PRIVATE extension/include lib)
target_link_libraries(ndb_sqlite PRIVATE ndb_cli ndb_handler ndb_objects ndb_schema)
target_link_options(ndb_sqlite PRIVATE -Wl,--as-needed -Wl,--exclude-libs,ALL -Wl,-z,defs)
ndb_compile_together(ndb_sqlite)
add_dependencies(tools ndb_sqlite)
install(TARGETS ndb_sqlite LIBRARY DESTINATION lib)

set(engine_libraries ndb_binlog ndb_sql ndb_objects ndb_servers ndb_admin ndb_compat)
include(cmake/mariadb.cmake)

if(NDB_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(NDB_BENCH)
  add_subdirectory(bench)
endif()

file(GLOB pages1 CONFIGURE_DEPENDS man/*.1)
file(GLOB pages5 CONFIGURE_DEPENDS man/*.5)
file(GLOB pages7 CONFIGURE_DEPENDS man/*.7)
file(GLOB pages8 CONFIGURE_DEPENDS man/*.8)
foreach(n 1 5 7 8)
  if(pages${n})
    install(FILES ${pages${n}} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${n})
  endif()
endforeach()
if(EXISTS ${CMAKE_SOURCE_DIR}/completions)
  install(DIRECTORY completions/bash/ DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES completions/zsh/_ndb DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
endif()
include(cmake/libndb.cmake)
include(cmake/ndb-compat.cmake)
include(cmake/plugin-source.cmake)
