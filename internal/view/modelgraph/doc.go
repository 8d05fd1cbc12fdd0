// Package modelgraph draws the graph of a model, and lays it out itself.
package modelgraph
