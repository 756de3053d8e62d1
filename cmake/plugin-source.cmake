# The component plugin-source: the part of this tree from which ndb-mariadb-build makes the package of the storage engine.
set(tree lib/ndb-tools/plugin-source)
set(component COMPONENT plugin-source EXCLUDE_FROM_ALL)

ndb_in_link_order(libraries ${engine_libraries})
set(place 10)  # the names keep that order
foreach(library IN LISTS libraries)
  install(FILES $<TARGET_FILE:${library}> DESTINATION ${tree}/lib RENAME ${place}-lib${library}.a ${component})
  math(EXPR place "${place} + 1")
endforeach()
install(DIRECTORY lib DESTINATION ${tree} ${component} FILES_MATCHING PATTERN *.h PATTERN *.def PATTERN connector EXCLUDE)
install(DIRECTORY mariadb DESTINATION ${tree} USE_SOURCE_PERMISSIONS ${component}
        PATTERN ndb-mariadb-build EXCLUDE PATTERN CMakeLists.txt EXCLUDE)
install(FILES mariadb/package/CMakeLists.txt CMakePresets.json DESTINATION ${tree} ${component})
install(FILES cmake/compiler.cmake cmake/mariadb.cmake DESTINATION ${tree}/cmake ${component})
install(FILES scripts/lib.sh scripts/install.sh DESTINATION ${tree}/scripts ${component})
install(PROGRAMS scripts/mariadb scripts/toolchain DESTINATION ${tree}/scripts ${component})
install(FILES debian/changelog debian/control debian/copyright debian/mariadb-plugin-ndb.install
        debian/mariadb-plugin-ndb.dirs debian/mariadb-plugin-ndb.links DESTINATION ${tree}/debian ${component})
install(PROGRAMS debian/rules debian/mariadb-plugin-ndb.postrm debian/mariadb-plugin-ndb.preinst
        DESTINATION ${tree}/debian ${component})
install(PROGRAMS mariadb/package/ndb-mariadb-build DESTINATION bin ${component})
