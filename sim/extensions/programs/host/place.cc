#include "sim/extensions/programs/host/place.h"

#include <elf.h>

#include <fstream>
#include <sstream>
#include <vector>

#include "sim/extensions/programs/child.h"

namespace ballast::external {
namespace {

// Returns fewer items if the file ends.
template <class T>
std::vector<T> items_at(std::ifstream& file, std::uint64_t offset, std::uint64_t count) {
  std::vector<T> items;
  file.clear();
  file.seekg(static_cast<std::streamoff>(offset));
  for (T item{}; items.size() < count && file.read(reinterpret_cast<char*>(&item), sizeof item);) {
    items.push_back(item);
  }
  return items;
}

// Returns the function at an offset of an ELF file; empty if no symbol covers it.
std::string function_at(const std::string& path, std::uint64_t offset) {
  std::ifstream file(path, std::ios::binary);
  const auto heads = items_at<Elf64_Ehdr>(file, 0, 1);
  if (heads.empty()) return {};
  std::uint64_t address = 0;
  for (const auto& segment : items_at<Elf64_Phdr>(file, heads[0].e_phoff, heads[0].e_phnum)) {
    if (segment.p_type == PT_LOAD && offset - segment.p_offset < segment.p_filesz) {
      address = offset - segment.p_offset + segment.p_vaddr;
    }
  }
  const auto sections = items_at<Elf64_Shdr>(file, heads[0].e_shoff, heads[0].e_shnum);
  for (const Elf64_Shdr& table : sections) {
    const bool has_symbols = table.sh_type == SHT_SYMTAB || table.sh_type == SHT_DYNSYM;
    if (!has_symbols || table.sh_link >= sections.size()) continue;
    for (const auto& symbol :
         items_at<Elf64_Sym>(file, table.sh_offset, table.sh_size / sizeof(Elf64_Sym))) {
      if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || address - symbol.st_value >= symbol.st_size)
        continue;
      std::vector<char> name =
          items_at<char>(file, sections[table.sh_link].sh_offset + symbol.st_name, 200);
      name.push_back('\0');
      return name.data();
    }
  }
  return {};
}

}  // namespace

std::string nameless_place(std::string_view binary, std::uint64_t offset) {
  std::ostringstream place;
  place << binary << "+0x" << std::hex << offset;
  return place.str();
}

std::string place_in_process(int process, std::uint64_t address) {
  std::ifstream maps("/proc/" + std::to_string(process) + "/maps");
  for (std::string line; std::getline(maps, line);) {
    std::uint64_t from = 0, to = 0, offset = 0;
    char dash = 0;
    std::string rights;
    std::istringstream(line) >> std::hex >> from >> dash >> to >> rights >> offset;
    if (address < from || address >= to || !line.contains('/')) continue;
    const std::string path = line.substr(line.find('/'));
    const std::string name = path.substr(path.rfind('/') + 1);
    offset += address - from;
    const std::string function = function_at(path, offset);
    return excerpt(function.empty() ? nameless_place(name, offset) : function + " in " + name);
  }
  return "generated code";
}

}  // namespace ballast::external
