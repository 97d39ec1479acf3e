// The code that runs inside programs, as images.cmake has built it.
#pragma once

#include <span>

namespace ballast::external {

extern const std::span<const unsigned char> preload_image;  // preload.c
// These are empty except on x86-64.
extern const std::span<const unsigned char> host_image;      // runtime/
extern const std::span<const unsigned char> shim_image;      // shim.c
extern const std::span<const unsigned char> launcher_image;  // shim.c, for a launcher script
extern const std::span<const unsigned char> voidstar_image;  // voidstar.c
extern const std::span<const unsigned char> runner_image;    // runner.c

}  // namespace ballast::external
