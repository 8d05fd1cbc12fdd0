// Package parquet reads the columns of Parquet files and writes numeric tables (github.com/apache/parquet-format 2.12).
//
// A file is a sequence of row groups, each with one column chunk per leaf of the schema, and a Thrift footer. A column
// chunk is a sequence of encoded, compressed pages. Nulls and nesting are stored as definition and repetition levels
// (Melnik et al. 2010). Columns are read one page at a time, and the caller assembles lists and nulls from the levels.
//
// The package implements what drey needs, in a fiftieth of the code of the Arrow project's library, against which it is
// tested.
package parquet
