package source

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testbucket"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/parquet"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// outage fails all requests for a time, from the one with a given number on.
type outage struct {
	lasts time.Duration
	begin func() // may be nil

	mu     sync.Mutex // guards the following fields
	before int        // requests
	began  time.Time
}

func (o *outage) fault(context.Context) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.before--; o.before == -1 {
		o.began = time.Now()
		if o.begin != nil {
			o.begin()
		}
	}
	if time.Since(o.began) < o.lasts {
		return objectstore.ErrUnavailable
	}
	return nil
}

func parquetFile(t *testing.T, rows int) []byte {
	var out bytes.Buffer
	var values []byte
	for i := range rows {
		values = binary.LittleEndian.AppendUint64(values, math.Float64bits(float64(i%7)))
	}
	w, err := parquet.NewWriter(&out, []parquet.Column{{Name: "x", Type: parquet.Double}, {Name: "y", Type: parquet.Double}}, "")
	if err := errors.Join(err, w.Group(func(int) ([]byte, error) { return values, nil }), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestOutageAtEveryRequest: an outage never decides how a table is held, or passes for an error in the data.
func TestOutageAtEveryRequest(t *testing.T) {
	const rows = 1000
	bucket := testbucket.Bucket{"t/a.parquet": parquetFile(t, rows), "t/b.csv": []byte("x,y\n1.5,2.5\n")}
	if _, err := ParseData("a.parquet", bucket["t/a.parquet"]); err != nil { // the process's decompressor must not belong to a bubble
		t.Fatal(err)
	}
	t.Cleanup(func() { objectstore.Register(nil) })
	interrupted, buckets := errors.New("interrupted"), 0
	for _, memory := range []int64{rows, 1e9} {
		// bind describes the result, and returns how long after the outage's beginning that came.
		bind := func(o *outage, interruptAfter time.Duration) (held string, took time.Duration, err error) {
			synctest.Test(t, func(t *testing.T) {
				ctx, interrupt := context.WithCancelCause(t.Context())
				defer interrupt(nil)
				o.begin = func() { time.AfterFunc(interruptAfter, func() { interrupt(interrupted) }) }
				objectstore.Register(bucket.Service(o.fault))
				buckets++ // its footers are not known yet
				r := Request{Path: fmt.Sprintf("s3://bucket%d/t", buckets), Memory: memory, Run: new(plan.DefaultConfig())}
				r.Options = datafile.Options{Context: ctx}
				m, bindErr := Bind(regression(false), r)
				held, took, err = fmt.Sprint(m.Table, m.Rows != nil), time.Since(o.began), bindErr
			})
			return held, took, err
		}
		count := &outage{before: math.MaxInt}
		want, _, err := bind(count, 0)
		requests := math.MaxInt - count.before
		if err != nil || requests < 5 {
			t.Fatalf("%d requests: %v", requests, err)
		}
		for n := range requests {
			if got, _, err := bind(&outage{before: n, lasts: 100 * time.Second}, time.Hour); err != nil || got != want {
				t.Errorf("100 s from request %d on: %s, %v; want %s", n, got, err, want)
			}
			// The storage is back in time for a reader that would go on after the failure.
			if _, took, err := bind(&outage{before: n, lasts: 125 * time.Second}, time.Hour); trouble.Of(err) == nil || took != 2*time.Minute {
				t.Errorf("125 s from request %d on: %v after %v", n, err, took)
			}
			if _, took, err := bind(&outage{before: n, lasts: time.Hour}, 30*time.Second); !errors.Is(err, interrupted) || took != 30*time.Second {
				t.Errorf("an interrupt during request %d: %v after %v", n, err, took)
			}
		}
	}
}

// TestReopenTellsOfOutage checks that a run that is resumed says why it waits for its data.
func TestReopenTellsOfOutage(t *testing.T) {
	bucket, dir := testbucket.Bucket{"t/a.parquet": parquetFile(t, 10)}, t.TempDir()
	_, err := ParseData("a.parquet", bucket["t/a.parquet"]) // as above
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, store.DataFilesFile), []byte(`{"path": "s3://resumed/t"}`), 0o644)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { objectstore.Register(nil) })
	synctest.Test(t, func(t *testing.T) {
		objectstore.Register(bucket.Service((&outage{lasts: 30 * time.Second}).fault))
		var notices []string
		ctx := objectstore.WithRetries(t.Context(), func(text string) { notices = append(notices, text) })
		m, err := Reopen(ctx, regression(false), &store.Run{Files: []store.Input{{Name: store.DataFilesFile}}}, dir)
		if err = errors.Join(err, m.Rows.Close()); err != nil || len(notices) != 1 {
			t.Errorf("the notices are %q, error %v", notices, err)
		}
	})
}
