package plan

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// expand has chains run on an expansion of the rows.
func (p *Plan) expand() error {
	if err := p.warm(); err != nil {
		return err
	}
	known, err := p.expansion()
	if err != nil {
		return err
	}
	run, err := p.expanded(known)
	if errors.Is(err, model.ErrSummed) {
		return fmt.Errorf("--kernel surrogate: %w (%s): use nuts, which takes no pass over them either", err, strings.Join(p.Reductions(), "; "))
	}
	if err != nil {
		return p.refused(err)
	}
	p.Run = run
	return nil
}

// expanded returns what runs with an expansion: known, unless that is nil.
func (p *Plan) expanded(known *model.Expansion) (*model.Reduced, error) {
	rows, err := p.manyRows()
	if err != nil {
		return nil, err
	}
	if rows == nil {
		return surrogate.Of(context.Background(), p.Engine, p.Run, p.Config.Threads(), known)
	}
	return surrogate.OfMany(context.Background(), p.Engine, p.Run, rows, p.Config.Threads(), known)
}

// manyRows returns the rows of data that don't fit in memory, nil where they do.
func (p *Plan) manyRows() (*surrogate.Rows, error) {
	if p.Model.Rows == nil {
		return nil, nil
	}
	return p.Model.Rows.keep(p.Model, p.Config)
}

// estimate has chains run on a subsample of a plate's rows.
func (p *Plan) estimate() error {
	if err := p.warm(); err != nil {
		return err
	}
	plate, size, err := p.subsample()
	if err != nil {
		return &InputError{fmt.Errorf("--kernel hmcecs: %w", err)}
	}
	known, err := p.expansion()
	if err != nil {
		return err
	}
	sub := &surrogate.Subsample{Plate: plate, Size: size, Blocks: p.Config.Blocks, Proxy: model.Proxy(p.Config.Proxy)}
	rows, err := p.manyRows()
	if err != nil {
		return err
	}
	run, err := surrogate.Estimated(context.Background(), p.Engine, p.Run, rows, p.Config.Threads(), known, sub)
	if err != nil {
		return p.refused(err)
	}
	p.Run, p.Config.Subsample, p.Config.Blocks = run, fmt.Sprintf("%s=%d", sub.Plate, sub.Size), sub.Blocks
	return nil
}

// subsampleOf returns how many rows the plate has of which some estimate the likelihood; 0 where there is none.
func (p *Plan) subsampleOf() int {
	if s := p.Run.Surrogate; s != nil && s.Estimate != nil && !p.Config.Fits() {
		return s.Rows
	}
	return 0
}

// refused returns the error of a kernel that can't take a model's rows apart.
func (p *Plan) refused(err error) error {
	var o *reduce.Obstacle
	if errors.As(err, &o) {
		remedy := "use nuts"
		if p.Model.Rows != nil {
			remedy += ", which needs all rows in memory: take fewer, or a larger --memory"
		}
		return fmt.Errorf("--kernel %s: %w: %s", p.Config.Kernel, err, remedy)
	}
	return fmt.Errorf("--kernel %s: %w", p.Config.Kernel, err)
}

// subsample returns the plate and the number of rows that the settings name, or the model; "" and 0 where neither does.
func (p *Plan) subsample() (plate string, size int, err error) {
	text := p.Config.Subsample
	if text == "" {
		for _, x := range p.Bundle.Manifest.Plates {
			if x.Rows < x.Size {
				return x.Name, x.Rows, nil
			}
		}
		return "", 0, nil
	}
	plate, number, ok := strings.Cut(text, "=")
	if size, err = strconv.Atoi(number); !ok || err != nil || size < 2 {
		return "", 0, fmt.Errorf("--subsample %s: want PLATE=M, a plate and at least 2 of its rows", text)
	}
	return plate, size, nil
}

// warm returns an error for chains without a warmup, which would begin where the expansion says nothing of the rows.
func (p *Plan) warm() error {
	if p.Config.Warmup > 0 {
		return nil
	}
	return &InputError{fmt.Errorf("--kernel %s: --warmup 0: chains begin with draws of an expansion, which warmup makes in no time: leave it at %d", p.Config.Kernel, settings.Default().Warmup)}
}

// expansion returns that of a run that goes on; nil for a new run.
func (p *Plan) expansion() (*model.Expansion, error) {
	if len(p.Config.Expansion.Text) == 0 {
		return nil, nil
	}
	x := &model.Expansion{}
	if err := json.Unmarshal(p.Config.Expansion.Text, x); err != nil {
		return nil, fmt.Errorf("%s: %w", store.ExpansionFile, err)
	}
	return x, nil
}

// keepExpansion adds the expansion that chains propose from, if they do, to what a run's directory keeps: it stays for as long as the run goes on.
func (p *Plan) keepExpansion(inputs []store.Input, copies []store.Copy) ([]store.Input, []store.Copy, error) {
	s := p.Run.Surrogate
	if s == nil || p.fetches() {
		return inputs, copies, nil
	}
	text, err := json.Marshal(s.At)
	if err != nil {
		return nil, nil, fmt.Errorf("the expansion of the rows: %w", err)
	}
	return append(inputs, store.Input{Role: "expansion", Name: store.ExpansionFile, SHA256: digestOf(text)}),
		append(copies, store.Copy{Name: store.ExpansionFile, Write: Document{Text: text}.Write}), nil
}
