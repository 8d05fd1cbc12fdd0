// Package cloud is the client of Amazon S3, of compatible servers and of Google Cloud Storage. Importing it registers it
// with package objectstore. It finds credentials as the services' own tools do, when a URL is first used.
package cloud

import "github.com/drey-sampler/drey/internal/format/objectstore"

func init() { objectstore.Register(&service{}) }
