package config

import (
	"log/slog"

	"github.com/drey-sampler/drey/pkg/transport"
)

// OwnPage configures a dashboard for this machine's runs.
type OwnPage struct {
	Listen string // HOST:PORT; "" means DefaultPage, or a free port if that is taken
	Folder string // contains the run directories to show
	Log    *slog.Logger
}

// Running is a run sampled by the dashboard's own process.
type Running struct {
	Dir  string
	Rule transport.StopRule
	Stop func() // stops it as an interrupt would
}

// Progress is a snapshot of a Running.
type Progress struct {
	Status *transport.RunStatus
	Warmed []float64 // completed fraction of each chain's warmup
	Steps  int64     // optimiser steps of a variational fit
	Loss   float64   // its loss, once it has made steps
}

// Pages is a running dashboard.
type Pages interface {
	// Link returns a reusable link to the dashboard.
	Link() string
	// Show displays a run of this process from its start. The returned function takes the run's progress.
	Show(r Running) (take func(Progress))
	// Close stops the dashboard.
	Close() error
}
