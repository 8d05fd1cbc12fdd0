// Package delimited reads CSV (RFC 4180) and other delimited text: at once, in parallel chunks, or in the segments of a table
// that does not fit in memory. It infers the separator, the decimal mark, the header row and the type of each column.
// Package spreadsheet passes its cells through the same [TextTable].
package delimited
