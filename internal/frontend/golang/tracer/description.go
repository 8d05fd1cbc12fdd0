package tracer

import (
	"time"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// Protocol is the version of what the two processes say to each other.
const Protocol = 1

// Description is what a program gave to drey.Main.
type Description struct {
	Protocol   int              `json:"protocol"`
	Drey       string           `json:"drey"` // the version that it was built with
	Program    string           `json:"program"`
	ImportPath string           `json:"import_path,omitempty"` // "" for a file that is no package
	Model      string           `json:"model"`
	Data       model.DataStruct `json:"data"`
	Problem    string           `json:"problem,omitempty"` // what is wrong with the options
	DataFile   string           `json:"data_file,omitempty"`
	DataFunc   bool             `json:"data_func,omitempty"`
	Precision  model.Precision  `json:"precision"`

	Settings  map[string]string `json:"settings"` // settings.Run
	Seed      *uint64           `json:"seed,omitempty"`
	Workers   int               `json:"workers,omitempty"`
	Mass      settings.Document `json:"mass"`
	Init      settings.Document `json:"init"`
	MaxTime   time.Duration     `json:"max_time,omitempty"`
	Dir       string            `json:"dir,omitempty"`
	Overwrite bool              `json:"overwrite,omitempty"`
}

// SetRun sets what the options say of runs.
func (d *Description) SetRun(r settings.Run) {
	d.Settings, d.Seed, d.Workers, d.Mass, d.Init = r.Texts(), r.Seed, r.Workers, r.InverseMassMatrix, r.Init
	d.MaxTime, d.Dir, d.Overwrite = r.MaxTime, r.Dir, r.Overwrite
}

// Run returns what SetRun was given.
func (d *Description) Run() (settings.Run, error) {
	r := settings.Run{
		Seed: d.Seed, Workers: d.Workers, InverseMassMatrix: d.Mass, Init: d.Init, MaxTime: d.MaxTime, Dir: d.Dir, Overwrite: d.Overwrite,
	}
	return r, r.SetTexts(d.Settings)
}
