// Package shards has the rows of a model's data in parts, of which memory need hold few at a time.
package shards
