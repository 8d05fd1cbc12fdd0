// Package surrogate finds the expansion that stands in for the rows of a plate while chains propose: about where the rows' likelihood is largest.
package surrogate
