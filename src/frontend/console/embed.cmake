# cmake -DFILES=<list> -DOUTPUT=<source> -P embed.cmake: writes the definition of PageFiles().
foreach(file IN LISTS FILES)
  get_filename_component(name ${file} NAME)
  string(MAKE_C_IDENTIFIER "file_${name}" array)
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${hex}")
  string(APPEND arrays "constexpr unsigned char ${array}[] = {${bytes}};\n")
  string(APPEND rows "    {\"/console/${name}\", ${array}},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"console/page_files.h\"
namespace kindred {
${arrays}constexpr PageFile kPageFiles[] = {
${rows}};
std::span<const PageFile> PageFiles() { return kPageFiles; }
}  // namespace kindred
")
