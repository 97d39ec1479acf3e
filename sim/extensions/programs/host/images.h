// The code that runs inside programs, as images.cmake has built it.
#pragma once

#include <span>

namespace ballast::external {

extern const std::span<const unsigned char> preload_image;  // preload.c
// Both are empty except on x86-64.
extern const std::span<const unsigned char> host_image;  // runtime/
extern const std::span<const unsigned char> shim_image;  // shim.c

}  // namespace ballast::external
