// The few things that the host would take from a C library.
#include "sim/extensions/programs/host/runtime/host.h"

long system_call(long number, long a, long b, long c, long d, long e, long f) {
  register long r10 __asm__("r10") = d;
  register long r8 __asm__("r8") = e;
  register long r9 __asm__("r9") = f;
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                   : "rcx", "r11", "memory");
  return number;
}

void* memcpy(void* to, const void* from, size_t size) {
  void* next = to;
  __asm__ volatile("rep movsb" : "+D"(next), "+S"(from), "+c"(size) : : "memory");
  return to;
}

void* memset(void* to, int byte, size_t size) {
  void* next = to;
  __asm__ volatile("rep stosb" : "+D"(next), "+c"(size) : "a"(byte) : "memory");
  return to;
}

size_t length_of(const char* text) {
  size_t length = 0;
  while (text[length] != 0) ++length;
  return length;
}

int compare(const char* a, const char* b) {
  while (*a != 0 && *a == *b) ++a, ++b;
  return (unsigned char)*a - (unsigned char)*b;
}

bool starts_with(const char* text, const char* start) {
  while (*start != 0 && *text == *start) ++text, ++start;
  return *start == 0;
}

bool lies_in(const char* path, const char* folder) {
  const size_t length = length_of(folder);
  return starts_with(path, folder) && (path[length] == 0 || path[length] == '/');
}

size_t total_of(const struct iovec* parts, int count) {
  size_t total = 0;
  for (int i = 0; i < count; ++i) total += parts[i].iov_len;
  return total;
}

int parse_number(const char* text) {
  if (*text == 0 || length_of(text) > 9) return -1;
  int number = 0;
  for (; *text >= '0' && *text <= '9'; ++text) number = 10 * number + *text - '0';
  return *text == 0 ? number : -1;
}

void clear(Text* text) {
  text->size = 0;
  text->is_cut = false;
  text->chars[0] = 0;
}

void append(Text* text, const char* more) {
  while (*more != 0 && text->size + 1 < sizeof text->chars) text->chars[text->size++] = *more++;
  text->is_cut |= *more != 0;
  text->chars[text->size] = 0;
}

// REQUIRES that the number is not negative.
void append_number(Text* text, long long number) {
  if (number >= 10) append_number(text, number / 10);
  append(text, (char[]){(char)('0' + number % 10), 0});
}

// SplitMix64, as in sim/base/random.h.
uint64_t next_random(uint64_t* state) {
  uint64_t z = *state += 0x9E3779B97F4A7C15u;
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
  return z ^ (z >> 31);
}
