// Package lakehouse recognises the files of Delta Lake, Apache Iceberg and Apache Hudi tables. These formats keep deleted
// and updated rows on disk, in files that only their metadata tell from the current ones, so reading every Parquet file
// in a folder would bring those rows back.
//
// [Current] takes the files and the columns of a Delta table from its log. Any other such table, and a Delta table that needs more
// than that, is refused with a command that streams its current rows to drey.
package lakehouse
