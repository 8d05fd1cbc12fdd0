// Package library has the functions and distributions of Stan's library: for each what it takes, and how it is computed.
package library
