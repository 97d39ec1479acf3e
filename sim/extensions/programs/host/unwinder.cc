#include "sim/extensions/programs/host/unwinder.h"

#include <cxxabi.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#if __has_include(<elfutils/libdwfl.h>)
#include <elfutils/libdwfl.h>
#define BALLAST_HAS_LIBDW
#endif

#include "sim/base/text.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/place.h"
#include "sim/extensions/programs/host/socket_names.h"
#include "sim/extensions/programs/shared_library.h"

namespace ballast::external {
namespace {

// A gregset_t of x86-64 begins with r8 to r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp and rip.
using SavedRegisters = std::array<std::uint64_t, 17>;

}  // namespace

#ifdef BALLAST_HAS_LIBDW

class Unwinder::Session {
 public:
  Session() = default;
  Session(const Session&) = delete;
  ~Session() {
    if (dwfl_ != nullptr) library().dwfl_end(dwfl_);
  }

  // Returns the reason if that fails.
  std::string attach(int process) {
    const Library& dw = library();
    if (!dw.is_complete) return "whole stacks need libdw; on Debian and Ubuntu: apt install libdw1";
    memory_.reset(open(formatted("/proc/{}/mem", process).c_str(), O_RDONLY | O_CLOEXEC));
    if (memory_.get() < 0) return "whole stacks need the permission to use ptrace";
    // The standard search for debug information might ask a server on the network.
    static const Dwfl_Callbacks files{dw.dwfl_linux_proc_find_elf, dw.dwfl_build_id_find_debuginfo,
                                      nullptr, nullptr};
    static const Dwfl_Thread_Callbacks threads{next_thread,   get_thread, read_word,
                                               set_registers, nullptr,    nullptr};
    dwfl_ = dw.dwfl_begin(&files);
    const bool is_attached = dwfl_ != nullptr && dw.dwfl_linux_proc_report(dwfl_, process) == 0 &&
                             dw.dwfl_report_end(dwfl_, nullptr, nullptr) == 0 &&
                             dw.dwfl_attach_state(dwfl_, nullptr, process, &threads, this);
    return is_attached ? "" : "libdw cannot read this process";
  }

  // A stack ends where the unwinding fails, as it does in generated code.
  std::vector<std::string> frames(const SavedRegisters& registers) {
    registers_ = registers;
    frames_.clear();
    library().dwfl_getthread_frames(dwfl_, /*tid=*/1, add_frame, this);
    return frames_;
  }

 private:
  struct Library : SharedLibrary {
    Library() : SharedLibrary("libdw.so.1") {}
    BALLAST_FUNCTION(dwfl_addrmodule);
    BALLAST_FUNCTION(dwfl_attach_state);
    BALLAST_FUNCTION(dwfl_begin);
    BALLAST_FUNCTION(dwfl_build_id_find_debuginfo);
    BALLAST_FUNCTION(dwfl_end);
    BALLAST_FUNCTION(dwfl_frame_pc);
    BALLAST_FUNCTION(dwfl_getthread_frames);
    BALLAST_FUNCTION(dwfl_lineinfo);
    BALLAST_FUNCTION(dwfl_linux_proc_find_elf);
    BALLAST_FUNCTION(dwfl_linux_proc_report);
    BALLAST_FUNCTION(dwfl_module_addrname);
    BALLAST_FUNCTION(dwfl_module_getsrc);
    BALLAST_FUNCTION(dwfl_module_info);
    BALLAST_FUNCTION(dwfl_report_end);
    BALLAST_FUNCTION(dwfl_thread_state_registers);
  };
  static const Library& library() {
    static const Library loaded;
    return loaded;
  }

  // libdw calls the next five functions. It sees one thread, which has `registers_`.
  static pid_t next_thread(Dwfl*, void*, void**) { return 0; }
  static bool get_thread(Dwfl*, pid_t, void* session, void** thread) {
    *thread = session;
    return true;
  }
  static bool read_word(Dwfl*, Dwarf_Addr address, Dwarf_Word* word, void* session) {
    return pread(static_cast<Session*>(session)->memory_.get(), word, sizeof *word,
                 static_cast<off_t>(address)) == sizeof *word;
  }
  static bool set_registers(Dwfl_Thread* thread, void* session) {
    // DWARF numbers them rax, rdx, rcx, rbx, rsi, rdi, rbp, rsp, r8 to r15, and rip.
    constexpr std::size_t places[] = {13, 12, 14, 11, 9, 8, 10, 15, 0, 1, 2, 3, 4, 5, 6, 7, 16};
    std::vector<Dwarf_Word> values;
    for (const std::size_t place : places)
      values.push_back(static_cast<Session*>(session)->registers_[place]);
    return library().dwfl_thread_state_registers(thread, 0, std::size(places), values.data());
  }
  static int add_frame(Dwfl_Frame* frame, void* session) {
    constexpr std::size_t max_frames = 64;
    Session& self = *static_cast<Session*>(session);
    Dwarf_Addr address = 0;
    bool is_executing = false;
    if (!library().dwfl_frame_pc(frame, &address, &is_executing)) return DWARF_CB_ABORT;
    // A return address may already belong to the next line.
    self.frames_.push_back(self.place_of(is_executing ? address : address - 1));
    return self.frames_.size() < max_frames ? DWARF_CB_OK : DWARF_CB_ABORT;
  }

  std::string place_of(Dwarf_Addr address) const {
    const Library& dw = library();
    Dwfl_Module* const module = dw.dwfl_addrmodule(dwfl_, address);
    if (module == nullptr) return "generated code";
    Dwarf_Addr start = 0;
    const std::string_view binary = last_name(
        dw.dwfl_module_info(module, nullptr, &start, nullptr, nullptr, nullptr, nullptr, nullptr));
    const char* const symbol = dw.dwfl_module_addrname(module, address);
    if (symbol == nullptr) return nameless_place(binary, address - start);
    int line = 0;
    const char* const source = dw.dwfl_lineinfo(dw.dwfl_module_getsrc(module, address), nullptr,
                                                &line, nullptr, nullptr, nullptr);
    return source == nullptr ? formatted("{} in {}", demangled(symbol), binary)
                             : formatted("{} ({}:{})", demangled(symbol), last_name(source), line);
  }
  static std::string_view last_name(std::string_view path) {
    return path.substr(path.rfind('/') + 1);
  }
  // Leaves out the version, as in "read@@GLIBC_2.2.5".
  static std::string demangled(std::string_view symbol) {
    const std::string name(symbol.substr(0, symbol.find('@')));
    const std::unique_ptr<char, void (*)(void*)> plain(
        name.starts_with("_Z") ? abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr)
                               : nullptr,
        std::free);
    return plain ? plain.get() : name;
  }

  Descriptor memory_;
  Dwfl* dwfl_ = nullptr;
  SavedRegisters registers_{};
  std::vector<std::string> frames_;
};

#else

class Unwinder::Session {
 public:
  std::string attach(int) { return "whole stacks need a build of Ballast with libdw-dev"; }
  std::vector<std::string> frames(const SavedRegisters&) { return {}; }
};

#endif

Unwinder::Unwinder(int process)
    : process_(process),
      session_(std::make_unique<Session>()),
      limitation_(session_->attach(process)) {}

Unwinder::~Unwinder() = default;

std::vector<std::string> Unwinder::frames(std::string_view registers) {
  const auto saved = unpacked<SavedRegisters>(registers);
  if (limitation_.empty()) return session_->frames(saved);
  return {place_in_process(process_, saved.back())};
}

}  // namespace ballast::external
