// Package tracer lets drey sample a Go model that lives in another process. The user's program only traces the model
// and links no sampler, so it builds quickly.
//
// The two processes exchange requests and responses over a pair of pipes. The program serves the model's description,
// its data and its traced programs, as StableHLO text; drey serves the data files that the program reads. A message is
// a little-endian 64-bit length, that many bytes of JSON, and the binary blobs whose sizes the JSON lists.
package tracer
