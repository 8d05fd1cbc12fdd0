// Package column holds the columns that every reader of data files returns, and the rules that all formats share: missing
// values, Booleans, numbers written as text, categories, and how the parts of a column are joined. It reads no files.
package column
