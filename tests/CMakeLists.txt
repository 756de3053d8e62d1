include(needs.cmake)

find_package(Catch2 3 QUIET)
if(NOT Catch2_FOUND)
  add_library(test_main STATIC test_main.cc)  # it costs 12 s, so it is compiled once
  target_compile_options(test_main PRIVATE -O0 -g0)
else()
  add_library(test_main INTERFACE)
  target_include_directories(test_main SYSTEM INTERFACE catch2-3)
  target_link_libraries(test_main INTERFACE Catch2::Catch2WithMain)
endif()

# Sets RESULT to the sources to compile for these tests: several at once (together.cmake), except those that define something in a
# namespace of the project.
function(ndb_tests_together result target)
  set(sources "")
  set(batch "")
  set(number 0)
  foreach(source IN LISTS ARGN ITEMS end)
    if(NOT source STREQUAL "end")
      set(source ${CMAKE_CURRENT_SOURCE_DIR}/${source})
      file(STRINGS ${source} reopens REGEX "^(namespace (ndb|std)|std::.*> ndb::)" LIMIT_COUNT 1)
      if(reopens OR NOT NDB_UNITY)
        list(APPEND sources ${source})
        continue()
      endif()
      list(APPEND batch ${source})
    endif()
    list(LENGTH batch size)
    if(size EQUAL 14 OR (source STREQUAL "end" AND size GREATER 0))
      set(out ${CMAKE_CURRENT_BINARY_DIR}/together/${target}_${number}.cc)
      add_custom_command(OUTPUT ${out} COMMAND ${CMAKE_COMMAND} -DOUT=${out} "-DSOURCES=${batch}" -P ${CMAKE_CURRENT_SOURCE_DIR}/together.cmake
                         DEPENDS ${batch} ${CMAKE_CURRENT_SOURCE_DIR}/together.cmake VERBATIM)
      list(APPEND sources ${out})
      set(batch "")
      math(EXPR number "${number} + 1")
    endif()
  endforeach()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# A test whose processor time goes to test-times.tsv.
function(ndb_timed_test name)
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/timed ${CMAKE_BINARY_DIR}/test-times.tsv ${name} ${ARGN})
  if(name MATCHES "_long$")
    set_property(TEST ${name} APPEND PROPERTY LABELS long)
  endif()
endfunction()

# A test that only computes. It gives way to clusters of processes, whose leases may last 200 ms, and takes one of ctest's slots.
# Other tests take three: scripts/test has room for five of those and two of these on two processors.
function(ndb_background_test name)
  ndb_timed_test(${name} nice -n 5 ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT 14400)  # beside the other tests, it may get a tenth of a processor
  if("${ARGN}" MATCHES "TARGET_FILE:([^>]+)")
    ndb_test_needs(${name} ${CMAKE_MATCH_1})
  endif()
endfunction()

# tests/unit/<folder>/<folder>_<what>_test.cc become one program per folder: unit_<folder>.
file(GLOB unit_sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS unit/*/*_test.cc)
set(unit_folders "")
foreach(s IN LISTS unit_sources)
  get_filename_component(n ${s} NAME)
  string(REGEX REPLACE "_.*" "" folder ${n})
  list(APPEND unit_folders ${folder})
  list(APPEND unit_${folder}_sources ${s})
endforeach()
list(REMOVE_DUPLICATES unit_folders)
add_custom_target(units)
if(CMAKE_CROSSCOMPILING)
  add_library(emulated OBJECT emulated.cc)
  target_link_libraries(test_main INTERFACE $<TARGET_OBJECTS:emulated>)
  # These inject their faults with seccomp, which QEMU lacks.
  set(not_emulated "~*forbids io_uring_enter*" "~*lacks fallocate")
endif()
foreach(folder IN LISTS unit_folders)
  ndb_tests_together(sources unit_${folder} ${unit_${folder}_sources})
  add_executable(unit_${folder} ${sources})
  add_dependencies(units unit_${folder})
  target_include_directories(unit_${folder} PRIVATE ${CMAKE_SOURCE_DIR}/lib ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR}/unit)
  target_link_libraries(unit_${folder} PRIVATE test_main ndb_${folder})
  ndb_optimise_lightly(unit_${folder})  # they run for a moment and are a third of what there is to compile
  target_compile_definitions(unit_${folder} PRIVATE $<$<CONFIG:Release>:CATCH_CONFIG_FAST_COMPILE>)
  if(folder STREQUAL "disk")
    target_link_libraries(unit_disk PRIVATE ndb_engine ndb_control)  # stores are tested with what writes to them
  elseif(folder STREQUAL "handler")
    target_link_libraries(unit_handler PRIVATE sim_runs)  # its data nodes are simulated
  elseif(folder STREQUAL "engine")
    target_link_libraries(unit_engine PRIVATE ndb_sim)  # for its data files
  endif()
  ndb_timed_test(unit_${folder} ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:unit_${folder}> ${not_emulated})
  set_tests_properties(unit_${folder} PROPERTIES TIMEOUT 1800 PROCESSORS 3 LABELS quick)
  ndb_test_needs(unit_${folder} unit_${folder})
endforeach()
set_property(TARGET unit_config unit_log unit_mgmt APPEND PROPERTY COMPILE_DEFINITIONS NDB_PROJECT_DIR="${CMAKE_SOURCE_DIR}")  # for fixtures

# What workloads, scenarios and counts of instructions have in common.
set(shared_sources sim/backups.cc sim/cluster_run.cc sim/follower.cc sim/front_end.cc sim/keeper.cc sim/lock_owner.cc
                   sim/model_server.cc sim/replica_changer.cc sim/verdict.cc)
add_library(sim_runs STATIC ${shared_sources})
target_include_directories(sim_runs PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(sim_runs PUBLIC ndb_sim)
ndb_compile_together(sim_runs)

# tests/sim/*.cc: one program, `ndb-sim`, that runs workloads on seeds.
file(GLOB sim_sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS sim/*.cc)
list(REMOVE_ITEM sim_sources ${shared_sources})
add_executable(ndb-sim ${sim_sources})
ndb_link(ndb-sim sim_runs)
ndb_compile_together(ndb-sim)

# tests/scenario/*.cc: stories in the simulated world.
file(GLOB scenario_sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS scenario/*.cc)
ndb_tests_together(sources scenarios ${scenario_sources})
add_executable(scenarios ${sources})
target_include_directories(scenarios PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/scenario)
target_link_libraries(scenarios PRIVATE test_main sim_runs)
ndb_optimise_lightly(scenarios)
ndb_background_test(scenarios $<TARGET_FILE:scenarios> ~[long])
ndb_background_test(unit_admin_long $<TARGET_FILE:unit_admin> [long])
ndb_background_test(unit_mgmt_long $<TARGET_FILE:unit_mgmt> [long])
ndb_background_test(scenarios_long $<TARGET_FILE:scenarios> [long])
ndb_background_test(scenarios_matrix_long env NDB_STORY_SEEDS=1-2 $<TARGET_FILE:scenarios> "*the commit point:*")

# tests/count: the instructions of operations by key. The recorded counts are those of one build.
add_executable(ndb-count count/main.cc)
ndb_link(ndb-count sim_runs)
ndb_compile_together(ndb-count)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION MATCHES "^16"
   AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  ndb_background_test(instructions ${CMAKE_SOURCE_DIR}/scripts/instructions --bin ${CMAKE_BINARY_DIR})
  ndb_test_needs(instructions ndb-count)
endif()

# tests/growth: the messages of look-ups and transactions in small and large clusters, for scripts/bench.
add_executable(ndb-growth growth/main.cc growth/orders.cc)
target_link_libraries(ndb-growth PRIVATE sim_runs)
ndb_optimise_lightly(ndb-growth)

# tests/history: the simulator's check of list-append, for the histories of real clients.
add_executable(ndb-history history/main.cc)
target_link_libraries(ndb-history PRIVATE ndb_sim)
ndb_optimise_lightly(ndb-history)

# A program with the C++ API, for tests/process/defaults.bats.
add_executable(ndb-api-client process/api_client.cc)
target_link_libraries(ndb-api-client PRIVATE ndb_admin ndb_handler)
ndb_optimise_lightly(ndb-api-client)

# tests/fuzz/fuzz_<what>.cc: one libFuzzer program each.
if(NDB_FUZZ)
  file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/fuzz_*.cc)
  foreach(s IN LISTS fuzz_sources)
    get_filename_component(n ${s} NAME_WE)
    add_executable(${n} ${s})
    target_compile_options(${n} PRIVATE -fsanitize=fuzzer)
    target_link_options(${n} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${n} PRIVATE ndb_binlog ndb_connector ndb_objects ndb_replay ndb_sql ndb_node ndb_mgmt)
  endforeach()
  target_sources(fuzz_dump_text PRIVATE ../cmd/ndb-migrate/dump_text.cc ../cmd/ndb-migrate/obstacles.cc)
  target_include_directories(fuzz_dump_text PRIVATE ../cmd)
endif()

# For LD_PRELOAD in tests/process: a system whose disk and clock fail.
add_library(ndb_shim MODULE process/shim.cc)
add_library(ndb_no_memory MODULE process/no_memory.cc)  # and whose memory runs out, for the storage engine
set_target_properties(ndb_shim ndb_no_memory PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET default
                      POSITION_INDEPENDENT_CODE ON)

# tests/cli, tests/engine and tests/process: shell tests (bats) with the real programs. Those under "# bats test_tags=long"
# run as <name>_long. They mostly wait, so they start first.
find_program(BATS bats)
function(ndb_shell_test name file tags)
  ndb_timed_test(${name} ${BATS} --timing --filter-tags ${tags} ${file})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "NDB_BIN=${CMAKE_BINARY_DIR}" TIMEOUT 1800 PROCESSORS 3 COST 1000)
  file(STRINGS ${file} needs_engine REGEX "^load .*engine|--sql|mariadb|InnoDB" LIMIT_COUNT 1)
  if(needs_engine)
    set_property(TEST ${name} APPEND PROPERTY LABELS mariadb)
  endif()
  ndb_shell_test_needs(${name} ${file})
  if(tags STREQUAL "long")
    set_tests_properties(${name} PROPERTIES TIMEOUT 14400)
  endif()
endfunction()
if(BATS)
  file(GLOB bats_files CONFIGURE_DEPENDS cli/*.bats engine/*.bats process/*.bats)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${bats_files})
  foreach(f IN LISTS bats_files)
    get_filename_component(n ${f} NAME_WE)
    get_filename_component(d ${f} DIRECTORY)
    get_filename_component(d ${d} NAME)
    string(REPLACE engine_engine engine name ${d}_${n})
    file(READ ${f} text)
    string(REGEX MATCHALL "\n@test " all "${text}")
    string(REGEX MATCHALL "\n# bats test_tags=long" long "${text}")
    list(LENGTH all all)
    list(LENGTH long long)
    if(text MATCHES "\n# bats file_tags=long")
      set(long ${all})
    endif()
    if(all GREATER long)
      ndb_shell_test(${name} ${f} !long)
    endif()
    if(long GREATER 0)
      ndb_shell_test(${name}_long ${f} long)
    endif()
  endforeach()
  set_property(TEST engine_sql APPEND PROPERTY LABELS quick)
endif()

# The rules of the tree, a test each (scripts/check --only RULE).
find_package(Python3 COMPONENTS Interpreter QUIET)
if(Python3_FOUND)
  foreach(rule includes words format ratchet man parameters metrics shell tools matrix verdicts lint)
    ndb_background_test(check_${rule} ${CMAKE_SOURCE_DIR}/scripts/check --only ${rule} --bin ${CMAKE_BINARY_DIR})
  endforeach()
  ndb_background_test(check_headers_long ${CMAKE_SOURCE_DIR}/scripts/check --only headers)
  ndb_background_test(check_analyser_long ${CMAKE_SOURCE_DIR}/scripts/lint --analyse)
  set_property(TEST check_lint check_analyser_long APPEND PROPERTY LABELS mariadb)
  set_tests_properties(check_lint check_analyser_long PROPERTIES SKIP_REGULAR_EXPRESSION "lint: skipped")
  ndb_test_needs(check_tools tools)
  set_tests_properties(check_lint scenarios PROPERTIES COST 100)  # the longest of their kind must not start last
endif()

# The simulator on a bounded number of seeds of every workload. The first ones run twice: the same seed must give the same trace.
# Most run as sim_<workload>_long.
if(TARGET ndb-sim)
  set(NDB_SIM_SEEDS 200 CACHE STRING "how many seeds each workload of the simulator runs in the long tests")
  file(STRINGS sim/workloads.cc sim_lines REGEX "^ +{\"[a-z_]+\", ")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sim/workloads.cc)
  foreach(line IN LISTS sim_lines)
    string(REGEX REPLACE "^ +{\"([a-z_]+)\".*" "\\1" workload "${line}")
    set(seeds ${NDB_SIM_SEEDS})
    if(workload STREQUAL "large")  # one such run costs as much as twenty others
      math(EXPR seeds "(${NDB_SIM_SEEDS} + 24) / 25")
    endif()
    if(workload MATCHES "^(follow|two_way)$")  # two clusters each
      math(EXPR seeds "(${NDB_SIM_SEEDS} + 1) / 2")
    endif()
    math(EXPR twice "(${seeds} + 99) / 100")
    math(EXPR once "(${seeds} + 31) / 32")
    math(EXPR next "${twice} + 1")
    math(EXPR last "${twice} + ${once} + 1")
    set(run $<TARGET_FILE:ndb-sim> --workload ${workload})
    ndb_background_test(sim_${workload}_quick ${run} --first-seed 1 --seeds 1)
    set_property(TEST sim_${workload}_quick APPEND PROPERTY LABELS quick)
    ndb_background_test(sim_${workload}_repeats ${run} --first-seed 1 --seeds ${twice} --check-hash)
    ndb_background_test(sim_${workload} ${run} --first-seed ${next} --seeds ${once})
    math(EXPR twice "(${seeds} + 9) / 10")
    ndb_background_test(sim_${workload}_repeats_long ${run} --first-seed ${next} --seeds ${twice} --check-hash)
    ndb_background_test(sim_${workload}_long ${run} --first-seed ${last} --seeds ${seeds})
  endforeach()
  # Regression seeds. What a seed meets changes with the code, so the mistakes behind them have tests of their own, too.
  foreach(known append:1573 append:85000432 backup:155 backup:362 backup:572 backup:1386 backup:951064 bank:20881 ddl:3028 ddl:21210 ddl:310087 ddl:842181 ddl:61000018 ddl:71000049 drain:3110 move:3110 move:5008 move:200007 move:842126 register:91000193 restart:169 restart:31142 restart:810046
                restart:40000010 restart:40000278 restart:50000404 restart:60001135 restart:60001307 restart:92000045 second_cluster:842021
                locks:270102019 locks:270103037 move:1798275477 log:123002 ddl:189067 two_way:5030 two_way:5034 two_way:5038 two_way:80175 second_cluster:46
                log:88123004 isolation:127000024 move:126000058 two_way:126000016 workers:127000002 second_cluster:270103080 log:270103163
                zones:270103268 ddl:270103295 two_way:270104036 skew:270104017 unique_reads:280104008 planted:310104061 objects:320104113
                workers:310104033 restart:198 scan:129)
    string(REPLACE ":" ";" known ${known})
    list(GET known 0 workload)
    list(GET known 1 seed)
    ndb_background_test(sim_${workload}_${seed} $<TARGET_FILE:ndb-sim> --workload ${workload} --first-seed ${seed} --seeds 1)
  endforeach()
endif()
