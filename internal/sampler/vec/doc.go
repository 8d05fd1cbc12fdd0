// Package vec has the vector arithmetic and the random numbers of the fits that run on the host.
package vec
