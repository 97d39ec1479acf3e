// Maps an executable and fills its stack, as the kernel's execve would.
#include <elf.h>
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

__asm__(
    ".section .rodata\n"
    "vdso_start: .incbin \"vdso.so\"\n"
    "vdso_end:\n"
    ".text\n");
extern const char vdso_start[], vdso_end[];

static const long program_base = 0x555555554000;
static const Elf64_auxv_t* own_auxiliary;

typedef struct {
  long base, entry, headers, header_count;
  char interpreter[256];
} Image;

static void map_segment(int file, long base, const Elf64_Phdr* segment) {
  const int rights = (segment->p_flags & PF_R ? PROT_READ : 0) |
                     (segment->p_flags & PF_W ? PROT_WRITE : 0) |
                     (segment->p_flags & PF_X ? PROT_EXEC : 0);
  const long start = base + segment->p_vaddr;
  const long first_page = start & -page_size;
  const long file_end = start + segment->p_filesz;
  const long end = start + segment->p_memsz;
  long zero_pages = first_page;
  if (segment->p_filesz > 0) {
    if (KERNEL(mmap, first_page, file_end - first_page, rights, MAP_PRIVATE | MAP_FIXED, file,
               segment->p_offset & -page_size) < 0) {
      refuse("its file cannot be mapped", "");
    }
    zero_pages = (file_end + page_size - 1) & -page_size;
    if (end > file_end && (rights & PROT_WRITE)) memset((void*)file_end, 0, zero_pages - file_end);
  }
  if (end <= zero_pages) return;
  KERNEL(mmap, zero_pages, end - zero_pages, rights, MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS, -1,
         0);
}

// Go's linker adds a note with the id of the build.
static bool has_note_of_go(int file, const Elf64_Phdr* segment) {
  for (Elf64_Off at = 0; at < segment->p_filesz;) {
    struct {
      Elf64_Nhdr head;
      char name[4];
    } note = {0};
    if (KERNEL(pread64, file, &note, sizeof note, segment->p_offset + at) <= 0) return false;
    if (note.head.n_namesz <= 4 && starts_with(note.name, "Go") && note.name[2] == 0) return true;
    at += sizeof note.head + ((note.head.n_namesz + 3L) & -4) + ((note.head.n_descsz + 3L) & -4);
  }
  return false;
}

// `base` applies if the file can lie at any address.
static Image load(const char* path, long base) {
  const int file = (int)KERNEL(open, path, O_RDONLY);
  Elf64_Ehdr head;
  if (KERNEL(read, file, &head, sizeof head) != sizeof head) refuse("it cannot read ", path);
  if (!starts_with((char*)head.e_ident, ELFMAG) || head.e_machine != EM_X86_64) {
    refuse("it is not built for Linux on x86-64", "");
  }
  Image image = {.base = head.e_type == ET_DYN ? base : 0, .header_count = head.e_phnum};
  image.entry = image.base + head.e_entry;
  for (int i = 0; i < head.e_phnum; ++i) {
    Elf64_Phdr segment = {0};
    KERNEL(pread64, file, &segment, sizeof segment, head.e_phoff + i * sizeof segment);
    if (segment.p_type == PT_NOTE) is_go |= has_note_of_go(file, &segment);
    if (segment.p_type == PT_INTERP && segment.p_filesz < sizeof image.interpreter) {
      KERNEL(pread64, file, image.interpreter, segment.p_filesz, segment.p_offset);
    }
    if (segment.p_type != PT_LOAD) continue;
    map_segment(file, image.base, &segment);
    if (segment.p_offset == 0) image.headers = image.base + segment.p_vaddr + head.e_phoff;
  }
  KERNEL(close, file);
  return image;
}

// The dynamic loader is a file of the node, like any other.
static Image load_interpreter(const char* name) {
  Path path;
  if (resolve(AT_FDCWD, name, &path) != 0 || (own_type(&path) == 0 && shared_type(&path) == 0))
    refuse("its node lacks the dynamic loader ", name);
  return load(visible_file(&path), reserve(1 << 24));
}

static char* const vdso_page = (char*)CLOCK_PAGE + page_size;

void start_loader(const void* auxiliary) {
  own_auxiliary = auxiliary;
  memcpy(vdso_page, vdso_start, vdso_end - vdso_start);
  KERNEL(mprotect, vdso_page, page_size, PROT_READ | PROT_EXEC);
}

static long own_auxiliary_value(uint64_t type) {
  for (const Elf64_auxv_t* each = own_auxiliary; each->a_type != AT_NULL; ++each) {
    if (each->a_type == type) return each->a_un.a_val;
  }
  return 0;
}

// The top of the guest's stack has a fixed size, so that no address depends on the arguments.
static char* next_text;
static long* next_word;
struct iovec guest_arguments, guest_environment;

static long keep_text(const char* text) {
  const size_t size = length_of(text) + 1;
  if (next_text + size > (char*)STACK_TOP) refuse("its arguments are too long", "");
  next_text += size;
  return (long)memcpy(next_text - size, text, size);
}

static void push(long word) {
  if (next_word == FIRST_STACK_POINTER + room_for_pointers / sizeof word)
    refuse("it has too many arguments", "");
  *next_word++ = word;
}

// Returns the place of the texts.
static struct iovec push_texts(char** texts) {
  char* const start = next_text;
  for (; *texts != NULL; ++texts) push(keep_text(*texts));
  push(0);
  return (struct iovec){start, next_text - start};
}

static bool is_output_piped(void) { return simulator.is_server && kind_of(1) == &stream; }

long load_program(const char* path, char** arguments, char** environment) {
  next_text = (char*)STACK_TOP - room_for_texts;
  next_word = FIRST_STACK_POINTER;
  is_go = false;
  const Image program = load(path, program_base);
  const Image interpreter =
      program.interpreter[0] == 0 ? (Image){0} : load_interpreter(program.interpreter);
  char* const random = next_text;
  next_text += fill_random(random, 16);
  const long auxiliary[][2] = {{AT_PHDR, program.headers},
                               {AT_PHENT, sizeof(Elf64_Phdr)},
                               {AT_PHNUM, program.header_count},
                               {AT_ENTRY, program.entry},
                               {AT_BASE, interpreter.base},
                               {AT_SYSINFO_EHDR, (long)vdso_page},
                               {AT_RANDOM, (long)random},
                               {AT_PLATFORM, keep_text("x86_64")},
                               {AT_EXECFN, keep_text(guest_program.chars)},
                               {AT_PAGESZ, page_size},
                               {AT_CLKTCK, 100},
                               {AT_UID, user_ids.real},
                               {AT_EUID, user_ids.effective},
                               {AT_GID, group_ids.real},
                               {AT_EGID, group_ids.effective},
                               {AT_SECURE, 0},
                               {AT_HWCAP, own_auxiliary_value(AT_HWCAP)},
                               {AT_HWCAP2, own_auxiliary_value(AT_HWCAP2)},
                               {auxiliary_output_is_piped, is_output_piped()},
                               {AT_NULL, 0}};
  long count = 0;
  while (arguments[count] != NULL) ++count;
  push(count);
  guest_arguments = push_texts(arguments);
  guest_environment = push_texts(environment);
  for (int i = 0; i < COUNT(auxiliary); ++i) {
    push(auxiliary[i][0]);
    push(auxiliary[i][1]);
  }
  tell_gdb_of_code(true);
  return interpreter.entry != 0 ? interpreter.entry : program.entry;
}
