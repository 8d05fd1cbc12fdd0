package request

// This file stores the spool of an Arrow stream whose rows are streamed. Unlike a request's parts, it is never in memory as
// a whole: it is a file of the request's manifest.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/system/scratch"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Piece is an object with consecutive bytes of a spool.
type Piece struct {
	SHA256 string `json:"sha256"`
	Size   uint64 `json:"size"`
}

// PutSpool uploads the request's spool, if it has one, and lists its pieces in Data.Spool. The request's manifest must have
// the result.
func (r *Request) PutSpool(ctx context.Context, objects transport.Objects) ([]transport.File, error) {
	if r.Spool == nil {
		return nil, nil
	}
	files, err := transport.PutFile(ctx, objects, modeldata.SpoolFile, r.Spool.CopyTo)
	r.Data.Spool = nil
	for _, f := range files {
		r.Data.Spool = append(r.Data.Spool, Piece{SHA256: hex.EncodeToString(f.Object.Digest[:]), Size: f.Object.Size})
	}
	return files, err
}

// GetSpool downloads the request's spool to a temporary file, if it has one.
func (r *Request) GetSpool(ctx context.Context, objects transport.Objects) error {
	if r.Data.Spool == nil {
		return nil
	}
	var files []transport.File
	var size int64
	for _, piece := range r.Data.Spool {
		digest, err := hex.DecodeString(piece.SHA256)
		if err != nil || len(digest) != len(transport.Digest{}) {
			return fmt.Errorf("the request is damaged: its spool has the digest %.80q", piece.SHA256)
		}
		files = append(files, transport.File{Name: modeldata.SpoolFile, Object: transport.Object{Digest: transport.Digest(digest), Size: piece.Size}})
		size += int64(piece.Size)
	}
	dir, err := scratch.Dir()
	if err != nil {
		return err
	}
	file, err := scratch.Create(dir)
	if err != nil {
		return err
	}
	if err = transport.GetFile(ctx, objects, files, io.NewOffsetWriter(file, 0)); err == nil {
		r.Spool, err = datafile.OpenSpool(datafile.PipeName(r.Data.File), file, size)
	}
	if err != nil {
		return errors.Join(err, file.Close())
	}
	return nil
}
