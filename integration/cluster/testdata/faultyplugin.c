// A PJRT plugin that passes all calls to the one at REAL_PLUGIN, until its device fails as a GPU does.
//
// It fails at the execution whose number the file FAULT holds, and removes that file. Like a driver, it keeps a file open
// across exec, and it refuses to load while an earlier instance of the process holds that.
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

// The first words of the arguments of PJRT_Error_Destroy, PJRT_Error_Message and PJRT_Error_GetCode.
typedef struct {
  size_t size;
  void *extension, *error;
  union {
    const char *message;
    int32_t code;
  };
  size_t length;
} Args;

typedef void *(*Function)(Args *);

// Positions in PJRT_Api of pjrt_c_api.h, in words.
enum { ERROR_DESTROY = 5, ERROR_MESSAGE = 6, ERROR_GET_CODE = 7, EXECUTE = 60 };

enum { CODE_INTERNAL = 13 };

static char sticky[] = "CUDA error: Could not synchronize CUDA stream: CUDA_ERROR_ILLEGAL_ADDRESS: an illegal memory access was encountered";
static Function *real;
static long failing; // 0 for never
static atomic_long executions;

static void *execute(Args *args) {
  if (failing == 0 || ++executions < failing) return real[EXECUTE](args);
  unlink(getenv("FAULT"));
  return sticky;
}

static void *destroy(Args *args) { return args->error == sticky ? NULL : real[ERROR_DESTROY](args); }

static void *message(Args *args) {
  if (args->error != sticky) return real[ERROR_MESSAGE](args);
  args->message = sticky;
  args->length = strlen(sticky);
  return NULL;
}

static void *code(Args *args) {
  if (args->error != sticky) return real[ERROR_GET_CODE](args);
  args->code = CODE_INTERNAL;
  return NULL;
}

void *GetPjrtApi(void) {
  char device[4096];
  snprintf(device, sizeof device, "%s.%d", getenv("FAULT"), getpid());
  if (flock(open(device, O_CREAT | O_RDWR, 0600), LOCK_EX | LOCK_NB) != 0) {
    perror("the device is still held");
    exit(1);
  }
  FILE *fault = fopen(getenv("FAULT"), "r");
  if (fault != NULL) {
    if (fscanf(fault, "%ld", &failing) != 1) abort();
    fclose(fault);
  }
  Function *(*get)(void) = dlsym(dlopen(getenv("REAL_PLUGIN"), RTLD_NOW), "GetPjrtApi");
  real = get();
  size_t size = *(size_t *)real;
  Function *api = memcpy(malloc(size), real, size);
  api[ERROR_DESTROY] = destroy;
  api[ERROR_MESSAGE] = message;
  api[ERROR_GET_CODE] = code;
  api[EXECUTE] = execute;
  return api;
}
