// Package syntax reads programs in Stan's language: text to a tree.
//
// The language is that of Stan 2.39's reference manual. What older versions had and this one refuses is an error that says what to write instead.
package syntax
