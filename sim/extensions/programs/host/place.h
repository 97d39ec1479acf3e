// Names an address in a running process.
#pragma once

#include <cstdint>
#include <string>

namespace ballast::external {

// "main.wait in node" if the file has symbols, or else "node+0x4a10". Code that the process has
// generated is "generated code".
std::string place_in_process(int process, std::uint64_t address);

}  // namespace ballast::external
