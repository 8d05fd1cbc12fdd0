package client

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// partSize is the number of bytes of a data file stored per object.
const partSize = 64 << 20

// PutData uploads files as a named data set. Parts that the cluster already has are not sent again.
func (c *Client) PutData(ctx context.Context, name string, paths []string) error {
	named := map[string]string{}
	for _, path := range paths {
		if other, ok := named[filepath.Base(path)]; ok {
			return transport.Errorf(transport.Invalid, "data", "%s and %s have the same name, and a data set has no folders: rename one", other, path)
		}
		named[filepath.Base(path)] = path
	}
	if err := checkSizes(paths); err != nil {
		return err
	}
	if err := c.Ready(ctx); err != nil {
		return err
	}
	for again := false; ; again = true {
		m := &transport.PutData{Command: c.command(), Name: transport.RunID(name), Time: time.Now().UnixNano()}
		for _, path := range paths {
			parts, err := c.putFile(ctx, path)
			if err != nil {
				return err
			}
			m.Files = append(m.Files, parts...)
		}
		err := c.done(ctx, m)
		if err == nil || again || transport.KindOf(err) != transport.NotFound {
			return err
		} // otherwise a part that existed was just deleted along with its last user: retry once
	}
}

// checkSizes rejects files that are too many or too large for a data set, before any is uploaded.
func checkSizes(paths []string) error {
	parts := int64(0)
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		parts += max(1, (info.Size()+partSize-1)/partSize)
	}
	if parts > transport.MaxFiles {
		return transport.Errorf(transport.Invalid, "data", "the files have %d parts of up to %d MiB, and a data set has at most %d: join small files, leave out columns, or let all workers read them (drey submit --shared-folder)",
			parts, partSize>>20, transport.MaxFiles)
	}
	return nil
}

func (c *Client) putFile(ctx context.Context, path string) (out []transport.File, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	room := make([]byte, partSize)
	for {
		n, err := io.ReadFull(f, room)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, err
		}
		if n == 0 && len(out) > 0 {
			return out, nil
		}
		o := transport.Object{Digest: sha256.Sum256(room[:n]), Size: uint64(n)}
		if transport.Lacks(ctx, c.Put(), o) {
			if _, err := c.Put().Put(ctx, room[:n]); err != nil {
				return nil, err
			}
		}
		if out = append(out, transport.File{Name: filepath.Base(path), Object: o}); n < partSize {
			return out, nil
		}
	}
}

// DataSets returns the cluster's data sets, sorted by name.
func (c *Client) DataSets(ctx context.Context) ([]transport.DataSet, error) {
	reply, err := ask[*transport.DataSetList](ctx, c, &transport.DataSets{Command: c.command()}, replyTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Sets, nil
}

// DropData removes a data set. Runs that used it are kept.
func (c *Client) DropData(ctx context.Context, name string) error {
	return c.done(ctx, &transport.DropData{Command: c.command(), Name: transport.RunID(name)})
}

// GetData returns a directory with a data set's files, downloading them under dir unless they are already cached there.
func (c *Client) GetData(ctx context.Context, name, dir string) (string, error) {
	files, err := ask[*transport.Pulled](ctx, c, &transport.GetData{Command: c.command(), Name: transport.RunID(name)}, replyTimeout)
	if err != nil {
		return "", err
	}
	all := sha256.New()
	for _, f := range files.Files {
		fmt.Fprintf(all, "%q %d %s\n", f.Name, f.Object.Size, f.Object.Digest)
	}
	out := filepath.Join(dir, fmt.Sprintf("%x", all.Sum(nil)[:8]), name)
	if _, err := os.Stat(out); err == nil {
		return out, nil
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o700); err != nil {
		return "", err
	}
	begun, err := os.MkdirTemp(filepath.Dir(out), "fetching-")
	if err != nil {
		return "", err
	}
	for _, parts := range transport.Parts(files.Files) {
		if err := c.fetchFrom(ctx, transport.Inputs, begun, parts); err != nil {
			return "", errors.Join(fmt.Errorf("%s: %w", parts[0].Name, err), os.RemoveAll(begun))
		}
	}
	if err := os.Rename(begun, out); err != nil {
		if _, there := os.Stat(out); there != nil {
			return "", errors.Join(err, os.RemoveAll(begun))
		}
		return out, os.RemoveAll(begun) // another process was faster
	}
	return out, nil
}
