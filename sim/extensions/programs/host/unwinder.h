// Unwinds the native stacks of a guest with libdw, from elfutils.
//
// The library is loaded when it is first needed. So Ballast starts on a machine without it, and
// then shows only the innermost frame of each thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace ballast::external {

class Unwinder {
 public:
  // REQUIRES that the real process with this id stands still while the unwinder is used.
  explicit Unwinder(int process);
  Unwinder(const Unwinder&) = delete;
  ~Unwinder();

  // Takes the bytes of a gregset_t. Returns the frames, innermost first. A frame reads
  // "function (file.c:12)" or, without debug information, "function in libc.so.6".
  std::vector<std::string> frames(std::string_view registers);
  // Says why the stacks end after one frame. It is empty if they do not.
  const std::string& limitation() const { return limitation_; }

 private:
  class Session;

  int process_;
  std::unique_ptr<Session> session_;
  std::string limitation_;
};

}  // namespace ballast::external
