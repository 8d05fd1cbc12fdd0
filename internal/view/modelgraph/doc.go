// Package modelgraph draws a model as a directed graph in plate notation, without Graphviz.
//
// The layout is layered, in the manner of Sugiyama, Tagawa and Toda (1981). Each site gets a row below its parents.
// Sites and nested plates are then packed into columns, as near to their parents as there is room. Finally a local
// search moves and swaps them to reduce edge crossings and edge lengths. Edges are routed around sites and labels.
package modelgraph
