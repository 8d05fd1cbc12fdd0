// Package objectstore reads and writes objects by their URLs, s3://BUCKET/KEY and gs://BUCKET/KEY. It has no client of
// its own: a program gets one by importing package cloud, so that users' model programs need not link it (ADR 0067).
package objectstore
