// Preloaded into a server: each write to a file whose path has TORC_SLOW_FOLDER in it takes as many
// more milliseconds as the file named by TORC_SLOW_DISK has bytes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

typedef ssize_t (*Write)(int, const void*, size_t);

static void Linger(int descriptor) {
  struct stat delay;
  if (stat(getenv("TORC_SLOW_DISK"), &delay) != 0 || delay.st_size == 0) return;
  char link[64];
  char path[4096] = "";
  snprintf(link, sizeof(link), "/proc/self/fd/%d", descriptor);
  const char* const folder = getenv("TORC_SLOW_FOLDER");
  if (readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, folder) != NULL) {
    usleep((useconds_t)delay.st_size * 1000);
  }
}

ssize_t write(int descriptor, const void* bytes, size_t size) {
  static Write next;
  if (next == NULL) next = (Write)dlsym(RTLD_NEXT, "write");
  Linger(descriptor);
  return next(descriptor, bytes, size);
}
