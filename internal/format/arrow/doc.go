// Package arrow reads and writes Arrow IPC files and reads streams (arrow.apache.org/docs/format/Columnar.html).
//
// It is what drey's programs need of the format, in a thirtieth of the code that the Arrow project's library brings along; tests compare the
// two. Columns of all types are read, as the bytes that the format has for them; written are those that drey's own files have.
package arrow
