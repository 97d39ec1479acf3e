// Defines the packets between the simulator and the code that runs inside a program, which is the
// host (runtime/) or the preloaded library (preload.c). That code asks, and the simulator answers.
// This header is both C and C++.
#pragma once

// The program inherits these descriptors. Shell scripts use the low numbers themselves.
enum { control_descriptor = 100, library_descriptor = 101, host_descriptor = 102 };
// This file is libvoidstar.so. The library also writes its messages to this number, and the host
// diverts them. So it needs no descriptor of its own, which the program could close or run out of.
enum { sdk_descriptor = 103 };
// The host keeps a copy of standard output, because a daemon closes its own.
enum { output_descriptor = 104 };
// This file holds the segments of System V shared memory; see runtime/shared_memory.c.
enum { segments_descriptor = 105 };

// The host shows a program its working directory under this name, so that a run is the same in any
// folder. The three folders above it stand for the real ones above.
#define BALLAST_GUEST_DIRECTORY "/ballast/1/2/node"
// This folder exists only for the program; see runtime/python.c.
#define BALLAST_PYTHON_DIRECTORY "/ballast-python"
// So does this one, with its two files for assertions and events; see runtime/sdk.c.
#define BALLAST_SDK_DIRECTORY "/ballast-sdk"
#define BALLAST_SDK_LOCAL_FILE "/sdk.json"
#define BALLAST_SDK_SHARED_FILE "/sdk.jsonl"
// A node with a network keeps the bytecode of Python here; see runtime/python.c.
#define BALLAST_BYTECODE_DIRECTORY "/run/ballast-bytecode/"

// A node that runs the commands of a test template has these three files; see runner.c.
#define BALLAST_RUNNER_FILE "/ballast-template/runner"
#define BALLAST_STOP_FAULTS_FILE "/ballast-template/stop_faults"
#define BALLAST_EVENTS_FILE "/ballast-template/events.jsonl"
// This file has the words of `ready.command`, each with a zero byte at its end.
#define BALLAST_PROBE_FILE "/ballast-template/probe"
// This follows the path of a read-only volume, as in Docker.
#define BALLAST_READ_ONLY_MARK ":ro"
// This entry of the auxiliary vector is 1 if a server's standard output is a pipe; see shim.c.
enum { auxiliary_output_is_piped = 0x42414c00 };
// The runner asks the host for what Linux lacks with these options of prctl().
enum {
  // The caller and its later children do not belong to the server, and so do not keep the node up.
  runner_detach = 0x42414c00,
  runner_open_stream,  // This returns a descriptor; see control_command_output.
  runner_reseed,       // The caller's random bytes follow from the argument alone.
  runner_kill_session  // All processes of this session get SIGKILL.
};
// The runner reports on this stream. Each command writes to the stream with its own number.
enum { runner_stream = 0, probe_stream = 1 << 30 };
// A server's log file is the stream -(process id * files_per_process + a number of the file). For
// syslog and for the files of tee, which hold the lines of others, that id is 0.
static const long long files_per_process = 1 << 24;

// Every program sees a machine like this.
#define BALLAST_GUEST_RELEASE "6.1.0"
enum { guest_cpus = 2, guest_memory_kib = 4 << 20, max_listen_backlog = 4096, max_processes = 128 };

// A node's files may take this many bytes. A file or a folder also takes some for its name.
enum { disk_size = 1 << 30, size_of_name = 4096 };

// A node's symbolic link is a real file with this mode that holds the target, so that the kernel
// never follows it out of the private folder.
enum { mode_of_link_file = 0700 };

// A question's `what` is usually the monotonic time until which the program waits. Its `number` is
// then 0, unless the program is busy and only lets the world catch up. Other questions have one of
// these values in `what`.
enum {
  control_no_deadline = -1,  // The program waits for input only.
  // The program starts. Its DebugTable has the address `number`, and the answer has its ids.
  control_loaded = -2,
  control_refused = -3,  // The program has done what `text` says, and gets no answer.
  // The program syncs the inode `number`, or the folder with this path. The answer has a `ticket`.
  control_sync = -4,
  control_resized = -5,  // The file with the inode `number` now has this `size`.
  // The thread `text` is at the address `number`, and has computed for `size` nanoseconds. It
  // loops, or the simulator has asked with SIGXCPU.
  control_spinning = -6,
  control_usage = -7,     // The program asks how full its disk is. The answer has `used`.
  control_no_space = -8,  // The machine's own disk is full. The program gets no answer.
  // The file with the inode `number` has `size` new bytes from `at` on. A deferred call has them.
  control_written = -9,
  control_mapped = -10,  // The file with the inode `number` can now change through memory.
  control_named = -11,   // The first path is new, and the second is gone. One may be empty.
  // The path is now a private copy of the machine's file, or of the image's file `number`.
  control_copied = -12,
  // In the next three and control_chown, a negative inode is the number of a file of the image.
  control_stat = -13,   // The program asks for the attributes of the inode `number`.
  control_chmod = -14,  // The file with the inode `number` now has the mode `size`.
  control_utime = -15,  // The file with the inode `number` now has the modification time `at`.
  // Only the host of a server sends the next four.
  // The node has opened its own file with this path and the inode `number`, or has missed it.
  control_opened = -16,
  control_executed = -17,  // A process runs the machine's file with this real path.
  // The node asks whether it may see a file of the machine, and gives its path and its real path.
  // For a file of the image, the result is its number.
  control_look = -18,
  control_real_change = -19,   // The node tries to change the machine's file with this path.
  control_warning = -20,       // A note's message and its code take the place of the two paths.
  control_socket_file = -21,   // The empty file with the inode `number` stands for a unix socket.
  control_unknown_call = -22,  // A call has failed, because the host lacks what `text` names.
  control_read_real = -23,     // The program opens or runs the machine's file with this real path.
  control_sdk_output = -24,    // The bytes that follow belong to the SDK's stream `number`.
  control_command_output = -25,  // They belong to the stream `number` of a command or a log file.
  // These two follow an inspection_signal, and get no answer.
  control_thread = -26,  // The thread `text` has the registers that follow, as a gregset_t.
  // The process with the id `number` is done. `size` is 1 if it runs Go. Its arguments follow.
  control_inspected = -27,
  control_flush = -28,  // This only carries the deferred calls.
  // The program has made a call that needed no question, so its timeout begins anew. Real time
  // decides when this is sent. It gets no answer, and changes nothing else.
  control_progress = -29,
  control_linked = -30,  // The path is a new symbolic link.
  control_chown = -31,  // The inode `number` now has the user `size` and the group `at`, unless -1.
  control_take_folder = -32  // The image's folder with this path must become the node's own.
};

// The simulator sends this signal to a process of a node while all of them wait. With the value 0,
// the process describes its threads. With another value, it gives that signal to the guest, whose
// runtime then prints its stacks. Such a process never runs again. See runtime/inspection.c.
enum { inspection_signal = 10 };  // SIGUSR1

// Tells gdb where the host keeps the guest's threads. gdb_threads.py lists the same members.
struct DebugTable {
  long long is_attached;  // gdb sets this.
  // These are the addresses of variables, and the size and offsets of a Thread.
  long long threads, thread_count, current;
  long long thread_size, state, id, name, registers;
  // The host calls the first of these functions when it has mapped code, with an argument that is 1
  // for a new program. It calls the second before a process fails.
  long long code_mapped, failing;
};
// If control_named or control_copied makes a new file, `size` is its mode.
// For control_look, `size` says why the node looks.
enum Look {
  look_by_name,
  look_in_listing,
  look_behind_own  // The node has a file of its own at this path, so it misses nothing.
};

// These further values of `what` are calls on the socket `number`. Each answer has the `result` of
// the system call. An address travels as the bytes of its struct sockaddr, which follow the
// question or the answer. If an address in a question is a path, `at` is the number of the file
// there.
enum {
  // `size` is the family, `at` is SOCK_STREAM or SOCK_DGRAM, and `number` is the caller's process
  // id. The result is the socket's number.
  socket_open = -100,
  socket_bind = -101,     // The local address follows.
  socket_listen = -102,   // `size` is the backlog.
  socket_accept = -103,   // The result is the new socket's number. The answer has its peer.
  socket_connect = -104,  // The peer's address follows. The call never waits.
  socket_send = -105,     // The bytes to send follow the question.
  // The answer ends with at most `size` bytes of a stream, or with a whole datagram. `at` is 1 for
  // a peek.
  socket_receive = -106,
  socket_unread = -107,      // The result is the number of unread bytes, as for FIONREAD.
  socket_shutdown = -108,    // `size` is SHUT_RD, SHUT_WR or SHUT_RDWR.
  socket_close = -109,       // No process has a descriptor of the socket any more.
  socket_address = -110,     // The answer has the local address, or the peer's if `size` is 1.
  socket_set_option = -111,  // `at` is the level * 65536 + the name, and `size` is the value.
  socket_get_option = -112,
  // An address of `size` bytes follows, and then the datagram. For UDP, `at` is the source address
  // that the program has chosen, or 0.
  socket_send_datagram = -113,
  // `at` is a request of netdevice(7). A struct ifreq follows the question, and ends the answer.
  socket_interface = -114
};
enum { max_sockets = 8192, max_transfer = 65536 };
// A packet has room for an address and a control message beside the data.
enum { max_attachment = max_transfer + 256 };

// A question costs two context switches. So the host defers a call if it knows the result, and
// sends the call along with its next question. The members are those of a ControlQuestion.
struct DeferredCall {
  // This is socket_send, socket_receive, socket_set_option, control_written, control_resized,
  // control_opened or control_read_real.
  long long what;
  long long number;
  long long size;
  long long at;
  long long wall;
  long long byte_count;  // So many bytes follow the call: its data, or its path.
};
enum { max_deferred_bytes = 32768 };

// Wall clocks start at this second, 2024-01-01. Files that were there before have this time.
// Monotonic clocks start after so many seconds of uptime, because programs subtract from them.
enum { first_second = 1704067200, first_uptime = 100000 };

// control_sync takes this value in place of an inode, to sync all files.
enum { sync_everything = -1 };

// In its packet, a question is followed by the deferred calls, which are served first. Two paths
// may come after those, each with a zero byte at its end.
struct ControlQuestion {
  long long what;
  long long number;
  long long size;
  long long at;
  long long wall;  // A question about a file gives the program's wall clock, in nanoseconds.
  long long deferred_bytes;
  char text[104];
  unsigned user, group;  // A question about a file gives the effective ids of its process.
};

struct ControlAnswer {
  // Both clocks count nanoseconds.
  long long wall;
  long long monotonic;
  unsigned long long seed;
  unsigned long long input;  // The pipe with this inode carries the node's messages.

  // Only the host reads the rest. Tickets number the syncs from 1.
  long long ticket;         // The thread that has asked for a sync waits for this ticket.
  long long durable;        // All syncs up to this ticket are on the disk.
  long long failed_from;    // The syncs from this ticket on have failed. 0 means that none has.
  long long stall;          // The fault with this number stalls a thread. 0 means that none does.
  long long stall_call;     // The thread of this call stalls. The first call during the fault is 1.
  long long is_terminated;  // This is set once the node has been sent SIGTERM.
  long long used;           // The files that have a name take this many bytes of disk_size.
  long long result;
  // The bytes that end an answer begin with an address and a control message of these sizes.
  long long address_size, control_size;
  // These answer control_stat, whose `result` is the number of the file, or 0; see FileAttributes.
  long long mode, modified, changed, user, group;
  // Such answers hold while this stays the same. Only control_written and control_resized change
  // them in silence: each sets both times of its file to its `wall`.
  long long attribute_edition;
  // This many SocketReadiness follow each answer, in the order of the sockets' numbers.
  long long socket_count;
  // The answer to a wait or a send may end with all the unread bytes of one socket, so that the
  // host can defer reading them. They lie from `preview_begin` up to `preview_end`.
  long long preview_socket, preview_begin, preview_end;
  long long is_confined;  // A server or its client may start processes, and sees only software.
  long long is_server;    // The standard output of a server is its log.
  long long has_links;    // The node's disk has had a symbolic link.
  char host_name[16];     // The name is empty if the program has no network.
};

struct SocketReadiness {
  unsigned short events;   // The bits are those of poll().
  unsigned short changes;  // This counts the edges for EPOLLET.
  // If this is set, sending max_deferred_bytes succeeds and changes the readiness of no socket.
  unsigned short may_defer_sends;
};
