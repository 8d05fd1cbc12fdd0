// A yardstick: the gradient of a Bernoulli regression y ~ x + (1 | a) + (1 | b) for several chains, in plain CUDA.
//
//   nvcc -O3 -arch=native pass.cu -o pass && ./pass ROWS LEVELS
//
// It prints one JSON object for each number of chains, precision and form. Both forms give the same bits in every run:
//   twice     keeps a copy of the rows sorted by each factor, and computes every residual once for each copy;
//   integers  keeps one copy, and sums the second factor by atomic additions of fixed-point numbers.
// The gradients of the intercept and the slope are left as a sum for each level.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <vector>

constexpr int WARP = 32;
constexpr int BLOCK = 128;
constexpr int REPEATS = 21;
constexpr int LAUNCHES = 20;  // in each repeat, so that the latency of the first does not count
constexpr double UNIT = 1ll << 32;  // of the fixed-point numbers
constexpr double TOLERANCE = 1e-4;  // relative; f32 gives about 1e-7

struct Row { int a, b, y; float x; };
struct __align__(8) Packed { int otherAndY; float x; };
struct Sorted { Packed *rows; int *start; };  // the rows of level j are start[j] to start[j + 1]

void check(cudaError_t error) {
  if (error) {
    fprintf(stderr, "%s\n", cudaGetErrorString(error));
    exit(1);
  }
}

// One warp sums one level for LANES chains. Arrays of effects are [level][chain], and beta is [2][chain].
template <class T, int LANES, bool ATOMIC>
__global__ void sumLevels(Sorted s, int levels, int chains, const T *own, const T *other, const T *beta, T *sums,
                          T *slopes, unsigned long long *fixed) {
  int level = (blockIdx.x * blockDim.x + threadIdx.x) / WARP;
  int chain = blockIdx.y * LANES + threadIdx.x % LANES;
  if (level >= levels) return;
  T base = own[level * chains + chain] + beta[chain];
  T slope = beta[chains + chain];
  T sum = 0, sumX = 0;
#pragma unroll 4
  for (int i = s.start[level] + threadIdx.x % WARP / LANES; i < s.start[level + 1]; i += WARP / LANES) {
    Packed row = s.rows[i];
    int at = (row.otherAndY >> 1) * chains + chain;
    T residual = (row.otherAndY & 1) - 1 / (1 + exp(-(base + slope * row.x + other[at])));
    sum += residual;
    sumX += residual * row.x;
    if (ATOMIC) atomicAdd(fixed + at, (unsigned long long)(long long)(residual * (T)UNIT));
  }
  for (int distance = LANES; distance < WARP; distance *= 2) {
    sum += __shfl_xor_sync(~0u, sum, distance);
    sumX += __shfl_xor_sync(~0u, sumX, distance);
  }
  if (threadIdx.x % WARP < LANES) {
    sums[level * chains + chain] = sum;
    slopes[level * chains + chain] = sumX;
  }
}

template <class T> T *upload(const std::vector<T> &values) {
  T *array;
  check(cudaMalloc(&array, values.size() * sizeof(T)));
  check(cudaMemcpy(array, values.data(), values.size() * sizeof(T), cudaMemcpyHostToDevice));
  return array;
}

template <class T> std::vector<T> download(const T *array, size_t count) {
  std::vector<T> values(count);
  check(cudaMemcpy(values.data(), array, count * sizeof(T), cudaMemcpyDeviceToHost));
  return values;
}

Sorted sortBy(const std::vector<Row> &rows, int levels, int Row::*own, int Row::*other) {
  std::vector<int> start(levels + 1);
  for (Row row : rows) start[row.*own + 1]++;
  for (int j = 0; j < levels; j++) start[j + 1] += start[j];
  std::vector<int> next = start;
  std::vector<Packed> packed(rows.size());
  for (Row row : rows) packed[next[row.*own]++] = {row.*other * 2 + row.y, row.x};
  return {upload(packed), upload(start)};
}

// Returns the median time of a launch, in seconds.
template <class F> double medianSeconds(F launch) {
  cudaEvent_t begin, end;
  check(cudaEventCreate(&begin));
  check(cudaEventCreate(&end));
  std::vector<float> milliseconds(REPEATS);
  for (float &elapsed : milliseconds) {
    check(cudaEventRecord(begin));
    for (int i = 0; i < LAUNCHES; i++) launch();
    check(cudaEventRecord(end));
    check(cudaEventSynchronize(end));
    check(cudaGetLastError());
    check(cudaEventElapsedTime(&elapsed, begin, end));
  }
  std::sort(milliseconds.begin(), milliseconds.end());
  return 1e-3 * milliseconds[REPEATS / 2] / LAUNCHES;
}

template <class T, int LANES> void measure(const std::vector<Row> &rows, Sorted byA, Sorted byB, int levels, int chains) {
  std::mt19937 random(2);
  std::normal_distribution<double> normal(0, 0.5);
  size_t count = (size_t)levels * chains;
  std::vector<T> u(count), v(count), beta(2 * chains);
  for (auto *values : {&u, &v, &beta})
    for (T &value : *values) value = normal(random);

  auto last = [=](int level) { return (size_t)(level + 1) * chains - 1; };  // the index of the last chain
  std::vector<double> expected(levels);                                     // its gradient of b's effects
  for (Row row : rows) {
    double logit = double(beta[last(0)]) + beta[last(1)] * row.x + u[last(row.a)] + v[last(row.b)];
    expected[row.b] += row.y - 1 / (1 + std::exp(-logit));
  }

  T *du = upload(u), *dv = upload(v), *dbeta = upload(beta), *gu = upload(u), *gv = upload(v), *slopes = upload(u);
  auto *fixed = upload(std::vector<unsigned long long>(count));
  dim3 grid((levels * WARP + BLOCK - 1) / BLOCK, chains / LANES);
  for (bool atomic : {false, true}) {
    double seconds = medianSeconds([&] {
      if (atomic) {
        check(cudaMemsetAsync(fixed, 0, count * sizeof *fixed));
        sumLevels<T, LANES, true><<<grid, BLOCK>>>(byA, levels, chains, du, dv, dbeta, gu, slopes, fixed);
      } else {
        sumLevels<T, LANES, false><<<grid, BLOCK>>>(byA, levels, chains, du, dv, dbeta, gu, slopes, fixed);
        sumLevels<T, LANES, false><<<grid, BLOCK>>>(byB, levels, chains, dv, du, dbeta, gv, slopes, fixed);
      }
    });
    auto floats = download(gv, count);
    auto integers = download(fixed, count);
    double error = 0, norm = 0;
    for (int j = 0; j < levels; j++) {
      double found = atomic ? (long long)integers[last(j)] / UNIT : floats[last(j)];
      error += std::pow(found - expected[j], 2);
      norm += std::pow(expected[j], 2);
    }
    const char *form = atomic ? "integers" : "twice";
    if (!(std::sqrt(error / norm) < TOLERANCE)) {
      fprintf(stderr, "the form %s has a relative error of %g\n", form, std::sqrt(error / norm));
      exit(1);
    }
    printf("{\"chains\":%d,\"precision\":\"f%zu\",\"form\":\"%s\",\"seconds\":%.4g}\n", chains, 8 * sizeof(T), form, seconds);
  }
}

int main(int argc, char **argv) {
  if (argc != 3 || atoi(argv[1]) < 1 || atoi(argv[2]) < 1) {
    fprintf(stderr, "usage: pass ROWS LEVELS\n");
    return 2;
  }
  std::vector<Row> rows(atoi(argv[1]));
  int levels = atoi(argv[2]);
  std::mt19937 random(1);
  for (Row &row : rows) row = {int(random() % levels), int(random() % levels), random() % 4 == 0, random() % 4096 / 1024.f - 2};
  Sorted byA = sortBy(rows, levels, &Row::a, &Row::b);
  Sorted byB = sortBy(rows, levels, &Row::b, &Row::a);
  measure<float, 4>(rows, byA, byB, levels, 4);
  measure<double, 4>(rows, byA, byB, levels, 4);
  for (int chains : {8, 16, 32, 64}) {
    measure<float, 8>(rows, byA, byB, levels, chains);
    measure<double, 8>(rows, byA, byB, levels, chains);
  }
}
