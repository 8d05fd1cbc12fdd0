// Package parquet reads the columns of Parquet files, and writes tables of numbers as such files (github.com/apache/parquet-format 2.12).
//
// It is what drey's programs need of the format, in a fiftieth of the code that the Arrow project's library brings along; tests compare the
// two. A column is read a page at a time, as levels and values: lists and nulls are for the caller to make sense of.
package parquet
