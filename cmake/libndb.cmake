# What a program needs to use the C++ API: one static library, lib/ndb.h and the headers that it includes, a CMake package
# and a pkg-config file.
ndb_in_link_order(parts ndb_admin ndb_handler)
set(archive ${CMAKE_BINARY_DIR}/libndb.a)
set(script "CREATE ${archive}\n")
foreach(library IN LISTS parts)
  string(APPEND script "ADDLIB $<TARGET_FILE:${library}>\n")
endforeach()
file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/libndb.mri CONTENT "${script}SAVE\nEND\n")
add_custom_command(OUTPUT ${archive} COMMAND sh -c "${CMAKE_AR} -M <${CMAKE_BINARY_DIR}/libndb.mri" DEPENDS ${parts} VERBATIM)
add_custom_target(libndb ALL DEPENDS ${archive})
add_dependencies(tools libndb)

# The headers that a header includes, and it.
function(ndb_add_header header list)
  if(header IN_LIST ${list})
    return()
  endif()
  set(found ${${list}} ${header})
  file(STRINGS lib/${header} lines REGEX "^#include \"")
  foreach(line IN LISTS lines)
    string(REGEX REPLACE "^#include \"([^\"]*)\".*" "\\1" inner ${line})
    ndb_add_header(${inner} found)
  endforeach()
  set(${list} ${found} PARENT_SCOPE)
endfunction()
set(headers "")
ndb_add_header(ndb.h headers)

include(GNUInstallDirs)
foreach(header IN LISTS headers)
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES lib/${header} DESTINATION include/ndb/${folder} COMPONENT development)
endforeach()
file(CONFIGURE OUTPUT ndb.pc @ONLY CONTENT [[
prefix=${pcfiledir}/../..
Name: ndb
Description: client library of a replicated in-memory database cluster
Version: @PROJECT_VERSION@
Cflags: -std=c++20 -I${prefix}/include -I${prefix}/include/ndb
Libs: -L${prefix}/lib -lndb -lsqlite3 -lxxhash -lfmt -lzstd -lssl -lcrypto -pthread
]])
file(CONFIGURE OUTPUT ndb-config.cmake @ONLY CONTENT [[
# find_package(ndb) defines the library ndb::ndb.
get_filename_component(prefix ${CMAKE_CURRENT_LIST_DIR}/../../.. ABSOLUTE)
if(NOT TARGET ndb::ndb)
  add_library(ndb::ndb STATIC IMPORTED)
  set_target_properties(ndb::ndb PROPERTIES
    IMPORTED_LOCATION ${prefix}/lib/libndb.a
    INTERFACE_INCLUDE_DIRECTORIES "${prefix}/include;${prefix}/include/ndb"
    INTERFACE_COMPILE_FEATURES cxx_std_20
    INTERFACE_LINK_LIBRARIES "sqlite3;xxhash;fmt;zstd;ssl;crypto;-pthread")
endif()
]])
install(FILES ${archive} DESTINATION lib COMPONENT development)
install(FILES ${CMAKE_BINARY_DIR}/ndb.pc DESTINATION lib/pkgconfig COMPONENT development)
install(FILES ${CMAKE_BINARY_DIR}/ndb-config.cmake DESTINATION lib/cmake/ndb COMPONENT development)
