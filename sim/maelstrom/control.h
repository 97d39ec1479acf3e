// The packets between the preloaded library (preload.c) and the simulator. The library asks, and
// the simulator answers. This header is both C and C++.
#pragma once

// The descriptors that the program inherits. Shell scripts use the low numbers themselves.
enum { control_descriptor = 100, library_descriptor = 101 };

// The library sends one long long: the monotonic time until which the program waits, or one of:
enum {
  control_no_deadline = -1,  // the program waits for input only
  control_loaded = -2,       // the program starts, and needs an answer at once
  control_thread = -3        // the program tries to start a thread, and gets no answer
};

struct ControlAnswer {
  long long wall;       // in nanoseconds
  long long monotonic;  // in nanoseconds
  unsigned long long seed;
  unsigned long long input;  // the inode of the pipe that carries the node's messages
};
