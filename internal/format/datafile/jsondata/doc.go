// Package jsondata reads data in JSON (RFC 8259): an object of named arrays, records, JSON Lines, and the layouts of
// pandas.
package jsondata
