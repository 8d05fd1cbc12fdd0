// Package sparse orders, probes, factorises and solves with sparse symmetric matrices of a fixed pattern.
//
// Its results contribute to draws, so it uses only + − × ÷ √, converts every product to float64 so that no architecture
// fuses it with a sum, and doesn't depend on the order of a map.
package sparse
