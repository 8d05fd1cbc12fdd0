// Package fused has three functions with a fused multiply-add on arm64, and one without.
package fused

func Direct(a, b, c float64) float64 { return a*b + c }

func Inlined(a, b float64) bool { return finite(a * b) }

func Single(a, b, c float32) float32 { return c - a*b }

func Rounded(a, b, c float64) float64 { return float64(a*b) + c }

func finite(x float64) bool { return x-x == 0 }
