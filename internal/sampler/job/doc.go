// Package job serialises a run for workers, and reads it back. A job consists of a manifest (the settings) and
// content-addressed objects that it names: the model's programs as StableHLO text, the data columns, and any rows that
// do not fit in memory. A decoded job produces the same draws as the original, bit for bit.
//
// The package also divides warmup into blocks, and makes the decisions of pooled warmup from the workers' reports (see
// adapt.Pooling).
package job
