// Package check finds out the types of a Stan program's expressions, and with them its mistakes, before it sees any data.
package check
