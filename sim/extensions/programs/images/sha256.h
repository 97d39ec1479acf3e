// SHA-256 of FIPS 180-4, by which an image names its parts. A plain folder needs it too, also in a
// build that has none of the optional libraries.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace ballast::external {

class Sha256 {
 public:
  void add(std::string_view bytes);
  // Returns "sha256:" and 64 digits. Nothing may be added afterwards.
  std::string finish();

 private:
  void compress(std::string_view block);

  std::array<std::uint32_t, 8> state_{0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                      0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
  std::string pending_;  // less than a block
  std::uint64_t size_ = 0;
};

std::string sha256_of(std::string_view bytes);

}  // namespace ballast::external
