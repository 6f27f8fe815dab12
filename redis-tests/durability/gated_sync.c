// Preloaded into a server: no sync ends while somebody has the file named by TORC_SYNC_GATE locked.
// So a test sees which replies wait for the disk, however fast that is. If TORC_SYNCED names a folder,
// it gets an empty file with the inode number of each one that is synced. If TORC_GATED names a file,
// the gate stops only the syncs of that one.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

typedef int (*Sync)(int);

static void NoteSync(int descriptor) {
  const char* const folder = getenv("TORC_SYNCED");
  struct stat file;
  if (folder == NULL || fstat(descriptor, &file) != 0) return;
  char path[4096];
  snprintf(path, sizeof(path), "%s/%llu", folder, (unsigned long long)file.st_ino);
  close(creat(path, 0600));
}

static int IsGated(int descriptor) {
  const char* const path = getenv("TORC_GATED");
  if (path == NULL) return 1;
  struct stat gated, file;
  return stat(path, &gated) == 0 && fstat(descriptor, &file) == 0 && gated.st_ino == file.st_ino;
}

static int SyncBehindGate(const char* name, int descriptor) {
  NoteSync(descriptor);
  const int gate = IsGated(descriptor) ? open(getenv("TORC_SYNC_GATE"), O_RDONLY | O_CLOEXEC) : -1;
  if (gate >= 0) {
    flock(gate, LOCK_SH);
    close(gate);
  }
  return ((Sync)dlsym(RTLD_NEXT, name))(descriptor);
}

int fsync(int descriptor) {
  return SyncBehindGate("fsync", descriptor);
}
int fdatasync(int descriptor) {
  return SyncBehindGate("fdatasync", descriptor);
}
