// Command image builds the image of a release from a clone, reproducibly and without Docker. An installed drey builds
// its own with drey image.
//
//	go run ./deploy/image -tag 2 dist/image
package main
