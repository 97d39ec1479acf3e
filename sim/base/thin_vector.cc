#include "sim/base/thin_vector.h"

namespace ballast::detail {

void* allocate(std::size_t elements, std::size_t element_bytes, std::size_t alignment) {
  if (elements == 0) return nullptr;
  std::size_t bytes = 0;
  if (__builtin_mul_overflow(elements, element_bytes, &bytes)) throw std::bad_alloc();
  if (alignment <= __STDCPP_DEFAULT_NEW_ALIGNMENT__) return ::operator new(bytes);
  return ::operator new (bytes, std::align_val_t{alignment});
}

void deallocate(void* memory, std::size_t alignment) noexcept {
  if (alignment <= __STDCPP_DEFAULT_NEW_ALIGNMENT__) return ::operator delete(memory);
  ::operator delete (memory, std::align_val_t{alignment});
}

}  // namespace ballast::detail
