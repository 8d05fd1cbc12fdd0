// Package block fits a transport map that factorises a fixed quadratic in each step, for models with many scales or
// dense effects. It is fitted to the draws of pilot chains: see docs/adr/0081-block-maps.md.
//
// The fit depends only on the model, its data and the seed, and has the same bits on every machine.
package block
