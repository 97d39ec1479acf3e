// A library that is loaded on first use, so that Ballast starts quickly, and also runs without it.
#pragma once

#include <dlfcn.h>

namespace ballast::external {

// Derive from this, and declare each function with BALLAST_FUNCTION.
struct SharedLibrary {
  explicit SharedLibrary(const char* file)
      : handle(dlopen(file, RTLD_NOW)), is_complete(handle != nullptr) {}

  void* find(const char* name) {
    void* const found = is_complete ? dlsym(handle, name) : nullptr;
    is_complete = found != nullptr;
    return found;
  }

  void* handle;
  bool is_complete;
};

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name that is declared.
#define BALLAST_FUNCTION(name) \
  decltype(&::name) name = reinterpret_cast<decltype(&::name)>(find(#name))
// NOLINTEND(bugprone-macro-parentheses)

}  // namespace ballast::external
