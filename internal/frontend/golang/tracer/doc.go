// Package tracer lets drey sample the model of a program that only traces it. The two processes talk over two pipes: the program serves its
// model, drey the files of data that the program's code reads.
package tracer
