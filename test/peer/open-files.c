// Preloaded into a process, it makes every disk look like an SMB share.

#include <dlfcn.h>
#include <sys/vfs.h>

#define SMB2_MAGIC 0xfe534d42

int statfs64(const char *path, struct statfs64 *disk) {
  int (*real)(const char *, struct statfs64 *) = dlsym(RTLD_NEXT, "statfs64");
  int result = real(path, disk);
  disk->f_type = SMB2_MAGIC;
  return result;
}
