// The part of the host that serves the guest's paths and files.
#pragma once

#include "sim/extensions/programs/host/runtime/host.h"

// --- paths.c, links.c, files.c, names.c and listing.c --------------------------------------------

// A path of the guest, and what stands for it.
typedef struct {
  Text guest;   // absolute, without . and ..
  Text shared;  // among the files of the machine or the image; empty if that is hidden
  Text own;     // in the node's private folder
  bool is_in_project;
  bool is_in_image;  // `shared` lies there.
  long image_file;   // This is the number of that file if the node sees it, and otherwise 0.
} Path;

// A private file lies on the node's disk. A shared file is one of the machine's.
bool is_private_file(int descriptor);
bool is_shared_file(int descriptor);

// A name in a folder, as getdents64 returns it.
typedef struct {
  uint64_t inode;
  int64_t next;
  uint16_t size;
  uint8_t type;
  char name[];
} Entry;

extern Text guest_program;
extern bool has_image;
// The last two are empty without an image.
void start_paths(const char* private_folder, const char* image, const char* working_folder);
// Sets guest_program, which /proc/self/exe leads to.
void set_program(const Path* path);
// Both follow the symbolic links of the node and its image, but the second not at the last name.
long resolve(int directory, const char* name, Path* path);
long resolve_name(int directory, const char* name, Path* path);
// Chooses between the two by AT_SYMLINK_NOFOLLOW.
long resolve_with(int flags, int directory, const char* name, Path* path);
// Fills a Path whose `guest` has no link on the way to its last name. Returns whether that is one.
bool is_link(Path* path);
// Reads a link of the node, the image or the machine.
long read_link(const Path* path, Text* target);
// The node has removed or replaced the image's file.
void forget_image_file(Path* path);
// Replaces the image's file by a private copy, which the node can change.
long take_over(Path* path);
// Makes the real file of a symbolic link, in a folder that exists.
long write_link(const Path* path, const char* target);
// Whether the guest sees no name in a folder.
bool is_empty_folder(const Path* path);
// Tells the simulator of a new private file or folder.
void note_new(const Path* path, int mode);
// Like read_process_link(), for a path that ends with the link.
long resolve_process_link(int directory, const char* name, Text* target);
// The descriptor that a path such as /dev/stdout or /dev/fd/63 stands for, or -1.
int descriptor_named(const Path* path);
// Both return the type of the file (S_IFREG, ...), or 0 if there is none. The second follows a link
// of the machine.
int own_type(const Path* path);
int shared_type(const Path* path);
bool path_exists(const Path* path);
// The real inode of the private file or folder, or 0 if there is none.
long own_inode(const Path* path);
// Whether the guest may see the machine's file of this name in a folder.
bool is_listed(const Path* folder, const char* name);
// Returns the real path of an open file, or an empty text.
Text real_path_of(int descriptor);
// Removes the last name of a path, with the slash before it.
void cut_last_name(Text* path);
// The private file if there is one, and otherwise the machine's.
const char* visible_file(const Path* path);
// Makes the folders of a new private file. Returns an error if the guest has no such folder.
long prepare_own(const Path* path);
// Makes the private folder that stands for one of the machine's, with those above it.
void prepare_own_folder(const Path* folder);

long inode_of(int descriptor);
// The guest tries to change one of the machine's files. For a server, that ends the run.
long refuse_change(const Path* path);
// Tells the simulator that a server uses one of its own files.
void note_opening(const Path* path);
// Does the same if the result of a call is -ENOENT, because a power loss may have undone the file's
// creation. Returns that result.
long note_if_missing(const Path* path, long result);
// Tells the simulator that the guest uses one of the machine's files.
void note_reading(const char* real_path);
// Tells the simulator of a new size or, with their parts, of written bytes, if the file is private.
void note_change(int descriptor, struct DeferredCall change, const struct iovec* parts, int count);
// Starts the sync of a private file or of a folder, and returns its ticket. The ticket 0 needs no
// waiting.
long long begin_sync_on_disk(int descriptor);
// Returns 0 if the sync with this ticket is on the disk, -EIO if the simulator's last answer says
// that it has failed, and otherwise still_waiting.
long outcome_of_sync(long long ticket);
// Makes the current thread wait for the disk, and returns `result`.
long sync_file(int descriptor, long result);

// --- locks.c -------------------------------------------------------------------------------------

void start_locks(void);
// Ends the lock of flock() that a descriptor with these Descriptor::holders has, if any.
void drop_lock(const int* holders);
// The node has replaced this file of its image by a private copy.
void note_copy_for_locks(long image_file);

// --- mounts.c ------------------------------------------------------------------------------------

// Takes one path in each line. BALLAST_READ_ONLY_MARK may follow it.
void start_mounts(const char* lines);
// Both return the number of the innermost mount around a path, or 0 for the root.
int mount_of(const Path* path);
int mount_of_parent(const Path* path);
bool is_mount_point(const Path* path);
// Each returns 0, or the error with which Linux refuses such a change.
long check_writable(int mount);
long check_new_name(const Path* path);
long check_link(const Path* old, const Path* new);
long check_rename(const Path* old, const Path* new, bool may_replace);
void refuse_to_move_mounts(const Path* folder);

// --- folders.c -----------------------------------------------------------------------------------

void start_folders(const char* working_folder);
// Takes a folder that the kernel has opened for a Path, and returns the descriptor or an error.
long adopt_directory(long descriptor, const Path* path);
// Returns the guest's path of an open folder or of AT_FDCWD, and null for any other descriptor.
const char* path_of_directory(int descriptor);
// These take a slot of ProcessEntry. A parent calls the second for its child, and that the third.
const char* working_folder_in(int slot);
void hand_down_working_folder(int slot);
void take_working_folder(int slot);
// Whoever holds a folder keeps it, whatever becomes of its name.
void follow_rename(const Path* from, const Path* to);
void follow_removal(const Path* folder);
// Whether this is the path under which a process holds a folder that has been removed.
bool is_removed_folder(const Path* path);

// --- process_files.c -----------------------------------------------------------------------------

void start_process_files(void);
// Takes the path that was given to exec, whose last name the process gets.
void name_program(const char* path);
// A process cannot read the memory of another. So each one writes down its name, its state and its
// texts before another gets the turn. A parent does that for its new child.
void publish_process(int slot);
void publish_child(int slot);
// Takes an absolute path. If it lies in the folder of a process that exists, this returns the id,
// and sets `rest` to what follows the folder, as in "/stat". Otherwise it returns 0.
int process_in_path(const char* path, const char** rest);
// Serves the links `exe` and `cwd`. Returns -EINVAL if the path leads through neither. Otherwise it
// sets `target`, and `rest` to what follows the link, or returns the error of the link.
long read_process_link(const char* path, Text* target, const char** rest);
// Takes the results of process_in_path() for another process. Tells the simulator if the path leads
// to a file that Linux has and the host lacks.
void note_if_not_simulated(int id, const char* rest);
// Opens a file of /proc whose text depends on the process or the time. Returns -ENOENT for any
// other path.
long open_process_file(const Path* path, int flags);

// --- attributes.c --------------------------------------------------------------------------------

// The mode that a new file gets if the guest asks for this one.
int without_umask(int mode);
// The content of the private file with this inode has changed at this time of the wall clock.
void touch_attributes(long inode, Nanoseconds wall);
// Like stat() or, with AT_SYMLINK_NOFOLLOW, like lstat().
long stat_path(const Path* path, struct stat* status, int flags);

// --- inotify.c -----------------------------------------------------------------------------------

void start_inotify(void);
// Both tell the watches of a private file and of its folder of an event such as IN_MODIFY.
void notify_of_file(int descriptor, uint32_t event);
void notify_of_path(const Path* path, uint32_t event);
// Returns the status of the private file, for the next two. It is all zeros if there is no such
// file, or if nothing is watched.
struct stat status_for_watches(const Path* path);
// Both follow the change, and take the status that the lost file had before it.
void notify_of_removal(const Path* path, const struct stat* removed);
void notify_of_rename(const Path* from, const Path* to, const struct stat* replaced);

// --- space.c -------------------------------------------------------------------------------------

// The bytes of disk_size that are left.
long free_space(void);
// Both return false, and take nothing, if too little is left.
bool take_space(long bytes);
bool may_grow_to(int descriptor, long size);
// Passes on the kernel's result for a private file. Ends the command if the real disk is full.
long on_real_disk(long result);
// Writes without a sync. A write that does not fit fails as a whole. The offset -1 stands for the
// descriptor's own.
long write_private_file(int descriptor, const struct iovec* parts, int count, long offset);

// --- aio.c ---------------------------------------------------------------------------------------

// Whether an asynchronous request of this process waits for the disk.
bool has_aio_on_disk(void);
// Completes the requests whose syncs have ended.
void complete_aio(void);
// A new process or program has no contexts.
void forget_aio(void);

// --- python.c ------------------------------------------------------------------------------------

static const char python_module[] = "sitecustomize.py";
void start_python(void);
// Sets `shared` and returns true for a path in BALLAST_PYTHON_DIRECTORY.
bool find_python_module(Path* path);

// --- sdk.c ---------------------------------------------------------------------------------------

static const char sdk_library[] = "/usr/lib/libvoidstar.so";
void start_sdk(void);
// Sets `shared` and returns true for that library, BALLAST_SDK_DIRECTORY and its two files.
bool find_sdk_path(Path* path);
// Returns -ENOENT unless the path is that of one of the two files in that folder.
long open_sdk_output(const char* path, int flags);
long open_command_output(int number);
// Sends the bytes with the question `what`, which also has the stream's number.
long forward_to_stream(long what, long long stream_number, const struct iovec* parts, int count);
