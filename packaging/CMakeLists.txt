# What an installation has: the program, its settings, the service, the manual page, the
# completion for bash and the copyright file. `make install` puts it below a PREFIX, `make package`
# into a Debian package.
include(GNUInstallDirs)

set(made ${CMAKE_CURRENT_BINARY_DIR})
add_custom_command(OUTPUT ${made}/kindred.1.gz ${made}/completion
  COMMAND kindred manual > ${made}/kindred.1
  COMMAND gzip -9nc ${made}/kindred.1 > ${made}/kindred.1.gz
  COMMAND kindred completion > ${made}/completion
  DEPENDS kindred COMMENT "Writing the manual page and the completion" VERBATIM)
add_custom_command(OUTPUT ${made}/copyright
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/copyright.sh ${made}/copyright
  DEPENDS kindred ${CMAKE_CURRENT_SOURCE_DIR}/copyright.sh
  COMMENT "Writing the copyright file" VERBATIM)
add_custom_target(installable ALL
  DEPENDS ${made}/kindred.1.gz ${made}/completion ${made}/copyright)
set(installed kindred ${made}/kindred.1.gz ${made}/completion ${CMAKE_SOURCE_DIR}/conf/kindred.toml
  ${made}/copyright kindred.service.in kindred-backup.service.in kindred-backup.timer
  kindred.sysusers install_places.cmake)

install(TARGETS kindred)
install(FILES ${made}/kindred.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${made}/completion RENAME kindred
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${made}/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/kindred)
install(FILES kindred.sysusers RENAME kindred.conf DESTINATION lib/sysusers.d)
install(FILES kindred-backup.timer DESTINATION lib/systemd/system)
install(CODE "set(kindred_source \"${CMAKE_SOURCE_DIR}\")\nset(kindred_made \"${made}\")")
install(SCRIPT install_places.cmake)

include(debian/package.cmake)
