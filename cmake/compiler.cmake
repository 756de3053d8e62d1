# The options of the compiler and the linker, for this tree and for mariadb-plugin-ndb-source.
set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15.2)  # conda-forge's newest cross compiler
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "The build needs GCC ${oldest_gcc}, but ${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Remove ${CMAKE_BINARY_DIR}, and name another compiler in CXX.")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)  # the libraries are also part of the SQLite extension
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(NDB_SANITIZE "" CACHE STRING "address;undefined, address, thread, or empty")
option(NDB_UNITY "compile several sources at once: a third of the time for all of them, longer for one" ON)
set(NDB_UNITY_FILES 40 CACHE STRING "how many sources are compiled at once")
option(NDB_DEBUG_INFO "compile with full debug information" OFF)
option(NDB_HARDEN "checked library calls, stack protection, PIE, read-only relocations" ON)
option(NDB_FUZZ "build tests/fuzz with libFuzzer (clang)" OFF)

find_program(NDB_LLD ld.lld NAMES ld.lld ld.lld-14)
if(NDB_LLD AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=lld)
endif()
add_link_options(-Wl,--as-needed)  # a tool loads only the libraries that it uses
add_link_options(-Wl,--build-id=sha1)  # it leads a debugger to the packages of symbols
if(NOT NDB_SANITIZE)
  add_link_options(-static-libstdc++)  # Debian's is older than the compiler's, and its MariaDB has loaded it before the engine
  # libfmt.so then throws bad_alloc in our runtime, whose handler words it (cli/out_of_memory.h), and not in the system's.
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:LINKER:--export-dynamic-symbol=_Znwm>)
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror -fno-strict-aliasing)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ reports these falsely inside the standard library when it inlines.
  add_compile_options(-Wno-error=restrict -Wno-error=stringop-overflow -Wno-error=array-bounds
                      -Wno-error=maybe-uninitialized -Wno-error=dangling-pointer -Wno-error=stringop-overread)
  # With the default of 40 %, g++ stops inlining half way through a library that is compiled as one file.
  add_compile_options(--param=inline-unit-growth=100)
  # It suspects every function that takes a temporary and returns a reference.
  add_compile_options(-Wno-dangling-reference -Wno-error=free-nonheap-object)
  if(NDB_SANITIZE STREQUAL "thread")
    add_compile_options(-Wno-tsan)  # Asio has fences
  endif()
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # Replicas must compute the same bytes on every processor, so char has a sign, and a product is rounded before it is added.
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
endif()
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1")
if(NDB_SANITIZE STREQUAL "address")  # the preset engine, whose tests take less time than its build
  set(CMAKE_CXX_FLAGS_DEBUG "-Og -g1")
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
if(NDB_HARDEN AND NOT NDB_SANITIZE)
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection)
  add_link_options(-Wl,-z,relro,-z,now $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)
endif()
if(NDB_DEBUG_INFO)
  add_compile_options(-g)
endif()
if(NDB_SANITIZE)
  foreach(s IN LISTS NDB_SANITIZE)
    add_compile_options(-fsanitize=${s})
    add_link_options(-fsanitize=${s})
  endforeach()
  add_compile_options(-fno-omit-frame-pointer -fno-sanitize-recover=all)
endif()
if(NDB_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)  # a fuzzer steers by the branches that it sees, also in the libraries
endif()
