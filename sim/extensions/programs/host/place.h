// Names an address in a running process.
#pragma once

#include <cstdint>
#include <string>

namespace ballast::external {

// "main.wait in node" if the file has symbols, or else "node+0x4a10". Code that the process has
// generated is "generated code".
std::string place_in_process(int process, std::uint64_t address);
// Returns a place that no symbol covers, as in "etcd+0x4a10".
std::string nameless_place(std::string_view binary, std::uint64_t offset);

}  // namespace ballast::external
