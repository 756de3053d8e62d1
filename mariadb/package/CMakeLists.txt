# The top of the tree in mariadb-plugin-ndb-source. It compiles only the engine; the libraries come ready-made.
cmake_minimum_required(VERSION 4.4)
project(mariadb-plugin-ndb LANGUAGES CXX)
include(cmake/compiler.cmake)
add_compile_options(-Wno-error)  # new headers bring new warnings

find_package(ZLIB REQUIRED)
include_directories(lib)
file(GLOB archives lib/*.a)
set(engine_libraries -Wl,--start-group ${archives} -Wl,--end-group sqlite3 xxhash fmt zstd ssl crypto)
include(cmake/mariadb.cmake)
