// A CUDA driver with two GPUs of 64 GiB, of which the second has FREE MiB left. Like NVIDIA's, it keeps the current context
// for each thread. Only the low 32 bits of a result are defined.
#include <stddef.h>

static const size_t left[] = {65000, FREE};
static int initialised;
static _Thread_local const size_t *current;

static long result(int failed) { return 1L << 40 | failed; }

long cuInit(unsigned flags) {
  initialised = 1;
  return result(flags != 0);
}

long cuDeviceGetCount(int *n) {
  *n = 2;
  return result(!initialised);
}

long cuDeviceGet(int *device, int ordinal) {
  *device = 10 + ordinal;
  return result(0);
}

long cuDevicePrimaryCtxRetain(const size_t **context, int device) {
  *context = &left[device - 10];
  return result(0);
}

long cuCtxPushCurrent_v2(const size_t *context) {
  current = context;
  return result(0);
}

long cuCtxPopCurrent_v2(const size_t **context) {
  *context = current;
  current = NULL;
  return result(0);
}

long cuMemGetInfo_v2(size_t *free, size_t *total) {
  if (!current) return result(1);
  *free = *current << 20;
  *total = (size_t)64 << 30;
  return result(0);
}

// The first GPU is a GeForce RTX 4090.
long cuDeviceGetAttribute(int *value, int attribute, int device) {
  static const int values[100] = {[13] = 2520000, [16] = 128, [36] = 10501000, [37] = 384, [75] = 8, [76] = 9, [87] = 64};
  *value = values[attribute];
  return result(!initialised || device != 10 || !*value);
}
