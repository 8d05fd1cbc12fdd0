// Package request is the stored form of what a user asks of a cluster: a model, its data or their address, and the settings.
// A request outlives its submitter, and perhaps the version that wrote it, so the format has a number. It is a head of
// JSON, which names its large parts by their digests. See ADR 0112, and docs/reference/request-format.md.
package request

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Format is the version of the format that this package writes.
const Format = task.RequestFormat

// Request is the head of a request, with the parts that are at hand.
type Request struct {
	Format   int           `json:"format"`
	Name     string        `json:"name"`    // shown in lists
	Program  store.Program `json:"program"` // that submitted it
	Model    Model         `json:"model"`
	Data     Data          `json:"data"`
	Settings Settings      `json:"settings"`
	Cluster  Cluster       `json:"cluster"`

	// Listed, if not nil, are the files at Data.URL. It is not stored.
	Listed *datafile.Objects `json:"-"`
	// Spool is the file of Data.Spool on this machine: see PutSpool and GetSpool.
	Spool *datafile.Spool `json:"-"`
	// Admit is as in source.Request, and is also asked before uploaded columns are decoded.
	Admit func(bytes int64) error `json:"-"`
	// Run, if not nil, is the request's run. Bind then holds the rows as that did, whichever version chose.
	Run *store.Run `json:"-"`

	parts map[Part][]byte
}

// Data are a request's data. At most one of URL, Shared, Columns and Spool is set. Without any, the model has its own data
// or needs none.
type Data struct {
	URL string `json:"url,omitempty"` // in object storage
	// Listing is the CurrentListing of a request with a key, for the comparison with a repeated command.
	Listing string `json:"listing,omitempty"`
	// Shared lists the files of Path, which are in a folder that the workers share.
	Shared *shards.Source `json:"shared,omitempty"`
	Path   string         `json:"path,omitempty"`
	// Columns were read by the submitter, from a file with the base name File, or "" if they came from code.
	Columns []Column `json:"columns,omitzero"`
	File    string   `json:"file,omitempty"`
	// Spool is the Parquet file with the rows of an Arrow stream, which File names, if they are streamed.
	Spool []Piece `json:"spool,omitempty"`
	// Files lists the files that the submitter has read or surveyed, as in a run's data-files.json. The run is fitted to those.
	Files Part `json:"files,omitempty"`

	Sheet   string `json:"sheet,omitempty"`
	Decimal string `json:"decimal,omitempty"`
	// AllowUnmarked is as in datafile.Options.
	AllowUnmarked bool `json:"allow_unmarked_stream,omitempty"`

	Memory int64 `json:"memory,omitempty"` // as in settings.Run
	// ClusterMemory is as in source.Request. Release 242cea85 stored the submitter's free memory.
	ClusterMemory int64 `json:"free_memory,omitempty"`
	// Single is false if drey streams the rows only when they exceed the memory, as release 242cea85 asked for --each.
	Single   bool      `json:"single,omitempty"`
	Survey   bool      `json:"survey,omitempty"` // as in source.Request
	Streamed *Streamed `json:"streamed,omitempty"`
}

// Model is a source.Definition.
type Model struct {
	Kind      source.Kind     `json:"kind"`
	Name      string          `json:"name"`
	Precision model.Precision `json:"precision"`
	File      string          `json:"file,omitempty"` // how its run names the source

	Text     string            `json:"text,omitempty"`
	Includes map[string]string `json:"includes,omitempty"`
	Content  Part              `json:"content,omitempty"` // of a program file

	// Fields are the data that a Go function takes. Traces has a tracer.Answer as JSON for the digest of each task.
	Fields *model.DataStruct `json:"fields,omitempty"`
	Traces map[string]Part   `json:"traces,omitempty"`
}

// Part names a large part of a request by its SHA-256 digest, in hexadecimal. "" stands for no bytes.
type Part string

// AddPart adds a part, and returns its name.
func (r *Request) AddPart(content []byte) Part {
	if len(content) == 0 {
		return ""
	}
	if r.parts == nil {
		r.parts = map[Part][]byte{}
	}
	p := Part(fmt.Sprintf("%x", sha256.Sum256(content)))
	r.parts[p] = content
	return p
}

func (r *Request) content(p Part) ([]byte, error) {
	content, ok := r.parts[p]
	if !ok && p != "" {
		return nil, fmt.Errorf("the request lacks its part %.12s", p)
	}
	return content, nil
}

// Encode returns the head, and the parts in the order of their digests.
func (r *Request) Encode() (head []byte, parts [][]byte, err error) {
	r.Format = Format
	for _, p := range slices.Sorted(maps.Keys(r.parts)) {
		parts = append(parts, r.parts[p])
	}
	head, err = json.Marshal(r)
	return head, parts, err
}

// Decode is the inverse of Encode. Parts may be left out. What it doesn't know is an error, since to
// ignore a setting would give other draws than the user asked for.
func Decode(head []byte, parts [][]byte) (*Request, error) {
	var version struct {
		Format int `json:"format"`
	}
	if err := json.Unmarshal(head, &version); err != nil {
		return nil, fmt.Errorf("the request is damaged: %w", err)
	}
	if version.Format != Format {
		return nil, unknown(fmt.Errorf("it has format %d, not %d", version.Format, Format))
	}
	r := &Request{}
	d := json.NewDecoder(bytes.NewReader(head))
	d.DisallowUnknownFields()
	if err := d.Decode(r); err != nil {
		return nil, unknown(err)
	}
	if err := r.Settings.checkNames(); err != nil {
		return nil, unknown(err)
	}
	for _, content := range parts {
		r.AddPart(content)
	}
	return r, nil
}

func unknown(what error) error {
	return fmt.Errorf("this version of drey can't read the request (%w): use one version for the cluster and its users", what)
}
