package tracer

import (
	"time"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// Protocol is the version of the protocol between the two processes.
const Protocol = 1

// Description holds the arguments that a program passed to drey.Main.
type Description struct {
	Protocol   int              `json:"protocol"`
	Drey       string           `json:"drey"` // the version that it was built with
	Program    string           `json:"program"`
	ImportPath string           `json:"import_path,omitempty"` // "" for a single file outside a package
	Model      string           `json:"model"`
	Data       model.DataStruct `json:"data"`
	Problem    string           `json:"problem,omitempty"` // the error in the options, if any
	DataFile   string           `json:"data_file,omitempty"`
	DataFunc   bool             `json:"data_func,omitempty"`
	Precision  model.Precision  `json:"precision"`

	Settings  map[string]string `json:"settings"` // settings.Run
	Seed      *uint64           `json:"seed,omitempty"`
	Workers   int               `json:"workers,omitempty"`
	Memory    int64             `json:"memory,omitempty"`
	Mass      settings.Document `json:"mass"`
	Init      settings.Document `json:"init"`
	MaxTime   time.Duration     `json:"max_time,omitempty"`
	Dir       string            `json:"dir,omitempty"`
	Overwrite bool              `json:"overwrite,omitempty"`

	AutoChains bool    `json:"auto_chains,omitempty"`
	DrawsGiven bool    `json:"draws_given,omitempty"`
	StopESS    float64 `json:"stop_ess,omitempty"`
}

// SetRun records the run settings of the program's options.
func (d *Description) SetRun(r settings.Run) {
	d.Settings, d.Seed, d.Workers, d.Mass, d.Init = r.Texts(), r.Seed, r.Workers, r.InverseMassMatrix, r.Init
	d.Memory = r.Memory
	d.MaxTime, d.Dir, d.Overwrite = r.MaxTime, r.Dir, r.Overwrite
	d.AutoChains, d.DrawsGiven, d.StopESS = r.AutoChains, r.DrawsGiven, r.StopESS
}

// Run returns the settings that SetRun recorded.
func (d *Description) Run() (settings.Run, error) {
	r := settings.Run{
		Seed: d.Seed, Workers: d.Workers, InverseMassMatrix: d.Mass, Init: d.Init, MaxTime: d.MaxTime, Dir: d.Dir,
		Overwrite: d.Overwrite, AutoChains: d.AutoChains, DrawsGiven: d.DrawsGiven, StopESS: d.StopESS, Memory: d.Memory,
	}
	return r, r.SetTexts(d.Settings)
}
