// Package limit bounds the memory that reading a data file may take. It refuses what does not fit before that is
// allocated, and decompresses files within the same limits.
package limit
