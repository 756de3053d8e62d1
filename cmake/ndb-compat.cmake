# The folder ndb-compat beside the programs holds NDB Cluster's names as links, and the program behind those names that have no
# hyphenated counterpart. debian/ndb-compat.links lists them too.
set(folder ${CMAKE_BINARY_DIR}/ndb-compat)
file(MAKE_DIRECTORY ${folder})
set_target_properties(ndb-compat PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${folder})

function(ndb_link_names program)
  foreach(name IN LISTS ARGN)
    file(CREATE_LINK ${program} ${folder}/${name} SYMBOLIC)
    install(FILES ${folder}/${name} DESTINATION bin/ndb-compat)
  endforeach()
endfunction()
ndb_link_names(../ndb-node ndbd ndbmtd)
ndb_link_names(../ndb-mgmd ndb_mgmd)
ndb_link_names(../ndb-mgm ndb_mgm)
ndb_link_names(../ndb-config ndb_config)
ndb_link_names(../ndb-restore ndb_restore)
ndb_link_names(ndb-compat ndb_desc ndb_import ndb_select_all ndb_select_count ndb_show_tables ndb_waiter)
