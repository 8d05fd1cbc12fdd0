// Package kernels tests that each kernel batches and resumes correctly on every engine, and that chains adapt together.
package kernels
