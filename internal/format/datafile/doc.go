// Package datafile reads data files into named columns: JSON (RFC 8259), CSV (RFC 4180) and other delimited text, Excel
// workbooks (ECMA-376), OpenDocument spreadsheets, Parquet, Arrow IPC and Feather, the files of SPSS, Stata and R, and
// NumPy's .npy and .npz.
//
// [Read] loads a whole table, and [Options.Open] returns a [Table] that is read one part at a time. For text files the
// dialect (separator, decimal mark, header row) and the type of each column are inferred. Input that can be read in two
// ways is an error, never a guess, and errors name the file, the position and a remedy. An error that affects one
// column is stored in that [Column], so a model that does not use it can still read the file.
//
// This package finds the files of a table, chooses their reader and joins their rows. The readers are the subpackages
// delimited, jsondata, spreadsheet, columnar and statistical. They build on column and limit.
package datafile
