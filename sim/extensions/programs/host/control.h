// The packets between the simulator and the code that runs inside a program: the host (runtime/),
// or the preloaded library (preload.c). That code asks, and the simulator answers. This header is
// both C and C++.
#pragma once

// The descriptors that the program inherits. Shell scripts use the low numbers themselves.
enum { control_descriptor = 100, library_descriptor = 101, host_descriptor = 102 };
// The host keeps a copy of standard output, because a daemon closes its own.
enum { output_descriptor = 103 };

// The host shows a program its working directory under this name, so that a run is the same in any
// folder. The three folders above it stand for the real ones above.
#define BALLAST_GUEST_DIRECTORY "/ballast/1/2/node"
// This folder exists only for the program; see runtime/python.c.
#define BALLAST_PYTHON_DIRECTORY "/ballast-python"

// The bytes that a node's files may take. A file or a folder also takes some for its name.
enum { disk_size = 1 << 30, size_of_name = 4096 };

// `what` is the monotonic time until which the program waits; `number` is then 0 unless the program
// is busy and only lets the world catch up. Or `what` is one of these:
enum {
  control_no_deadline = -1,  // the program waits for input only
  control_loaded = -2,       // the program starts
  control_refused = -3,      // the program has done what `text` says, and gets no answer
  control_sync = -4,         // fsync of the inode `number`, or a folder's path; gives a `ticket`
  control_resized = -5,      // the file with the inode `number` now has this `size`
  control_spinning = -6,     // the thread `text` loops at the address `number`; see also SIGXCPU
  control_usage = -7,        // answered with `used`
  control_no_space = -8,     // the machine's own disk is full; the program gets no answer
  control_written = -9,      // the file with the inode `number` has `size` new bytes from `at` on
  control_mapped = -10,      // that file can now change through memory
  control_named = -11,       // the first path is new, and the second is gone; one may be empty
  control_copied = -12,      // the path is now a private copy of the machine's file
  control_stat = -13,        // answered with the attributes of the inode `number`
  control_chmod = -14,       // that file now has the mode `size`
  control_utime = -15,       // that file now has the modification time `at`
  // Only the host of a server sends the next four.
  control_opened = -16,       // the node has opened its own file with this path
  control_executed = -17,     // a process runs the machine's file with this real path
  control_look = -18,         // may the node see the machine's file? Has its path and its real path
  control_real_change = -19,  // the node tries to change the machine's file with this path
  control_warning = -20       // the two paths are a note's message and its code
};
// If control_named or control_copied makes a new file, `size` is its mode.
// For control_look, `size` says why the node looks.
enum Look {
  look_by_name,
  look_in_listing,
  look_behind_own  // The node has a file of its own at this path, so it misses nothing.
};

// Further values of `what`: calls on the socket `number`. Each has the `result` of its system call.
// An address is the IPv4 address * 65536 + the port.
enum {
  socket_open = -100,        // `size` is 1 for a unix socket; gives the number
  socket_bind = -101,        // to the address `at`
  socket_listen = -102,      // with the backlog `size`
  socket_accept = -103,      // gives the number, and the peer's `address`
  socket_connect = -104,     // to the address `at`; never waits
  socket_send = -105,        // the bytes that follow the question
  socket_receive = -106,     // at most `size` bytes, which end the answer; `at` is 1 for a peek
  socket_unread = -107,      // FIONREAD
  socket_shutdown = -108,    // `size` is SHUT_RD, SHUT_WR or SHUT_RDWR
  socket_close = -109,       // the last descriptor of all processes
  socket_address = -110,     // gives its own `address`, or the peer's if `size` is 1
  socket_set_option = -111,  // `at` is the level * 65536 + the name, and `size` the value
  socket_get_option = -112
};
enum { max_sockets = 8192, max_transfer = 65536 };

// Wall clocks start at this second, 2024-01-01. Files that were there before have this time.
enum { first_second = 1704067200 };

// In place of an inode.
enum { sync_everything = -1 };

// Two paths may follow a question in its packet, each with a zero byte at its end.
struct ControlQuestion {
  long long what;
  long long number;
  long long size;
  long long at;
  long long wall;  // the program's wall clock in nanoseconds, in a question about a file
  char text[104];
};

struct ControlAnswer {
  long long wall;       // in nanoseconds
  long long monotonic;  // in nanoseconds
  unsigned long long seed;
  unsigned long long input;  // the inode of the pipe that carries the node's messages

  // Only the host reads the rest. Tickets number the syncs from 1.
  long long ticket;         // the one to wait for
  long long durable;        // all up to this one are on the disk
  long long failed_from;    // unless 0: this one and the later ones have failed
  long long stall;          // the number of the fault that stalls a thread; 0 for none
  long long stall_call;     // the call since the fault began whose thread is stalled, from 1
  long long inspect;        // whether to write to standard error where each thread waits
  long long is_terminated;  // whether the node has been sent SIGTERM
  long long used;           // of disk_size, by the files that have a name
  long long result;
  long long address;
  // For control_stat, whose `result` is the number of the file, or 0; see FileAttributes.
  long long mode, modified, changed;
  long long socket_count;  // so many SocketReadiness follow each answer, by the socket's number
  long long is_server;     // an unmodified one: it may start processes, and its output is its log
  char host_name[16];      // empty if the program has no network
};

struct SocketReadiness {
  unsigned short events;   // as poll() has them
  unsigned short changes;  // counts the edges for EPOLLET
};
