# The Debian package, by CPack. `cmake --build build --target deb` writes it into the build folder
# and compiles nothing but the program.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME kindred)
set(CPACK_PACKAGE_CONTACT "The Kindred project")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "clustered key-value server that speaks the Redis protocol")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
  "Keeps every key on several nodes, and answers a write when
it is synced to disk on a majority of them. Started alone, as this package
does, it is a durable single Redis whose data may be larger than memory.")
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_FILE_NAME kindred.deb)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR})
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "systemd-standalone-sysusers | systemd")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, redis-tools")

# The files name the places where they will be, not those where the package is put together.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(control conffiles postinst prerm postrm)
list(TRANSFORM control PREPEND ${CMAKE_CURRENT_LIST_DIR}/)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${control})
include(CPack)

# Packaged with what the tests need to install it, but not where a sanitizer is in the program.
if(KINDRED_TESTS AND NOT KINDRED_SANITIZER)
  set(all ALL)
endif()
add_custom_command(OUTPUT ${CPACK_PACKAGE_DIRECTORY}/${CPACK_DEBIAN_FILE_NAME}
  COMMAND ${CMAKE_CPACK_COMMAND} --config ${CMAKE_BINARY_DIR}/CPackConfig.cmake
  DEPENDS ${installed} ${control} COMMENT "Packaging" VERBATIM)
add_custom_target(deb ${all} DEPENDS ${CPACK_PACKAGE_DIRECTORY}/${CPACK_DEBIAN_FILE_NAME})
