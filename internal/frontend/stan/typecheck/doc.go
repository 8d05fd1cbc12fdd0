// Package typecheck infers the type of every expression in a Stan program, resolves overloaded calls, and reports
// semantic errors before any data are read. It has the role of stanc3's Typechecker, and annotates the syntax tree in
// place.
package typecheck
