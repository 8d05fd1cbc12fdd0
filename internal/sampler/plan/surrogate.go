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
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// useSurrogate makes the chains run on a Taylor expansion of the likelihood.
func (p *Plan) useSurrogate() error {
	if err := p.requireWarmup(); err != nil {
		return err
	}
	known, err := p.expansion()
	if err != nil {
		return err
	}
	run, err := p.surrogateBundle(known)
	if errors.Is(err, model.ErrSummed) {
		return message.Errorf("--kernel %s: %w (%s): use nuts, which needs no pass over them either",
			p.Config.Kernel, err, strings.Join(p.Reductions(), "; "))
	}
	if err != nil {
		return p.kernelError(err)
	}
	p.Run = run
	return nil
}

// surrogateBundle returns the bundle with an expansion, reusing known if it is not nil.
func (p *Plan) surrogateBundle(known *model.Expansion) (*model.Reduced, error) {
	rows, err := p.outOfCoreRows()
	if err != nil {
		return nil, err
	}
	if rows == nil {
		return surrogate.Of(context.Background(), p.Engine, p.Run, p.Config.Threads(), known)
	}
	return surrogate.OfOutOfCore(context.Background(), p.Engine, p.Run, rows, p.Config.Threads(), known)
}

// outOfCoreRows returns the rows if the data do not fit in memory, and nil otherwise.
func (p *Plan) outOfCoreRows() (*surrogate.Rows, error) {
	if p.Model.Rows == nil {
		return nil, nil
	}
	return p.Model.Rows.prepare(p.Model, p.Config)
}

// useSubsample makes the chains run on a subsample of a plate's rows.
func (p *Plan) useSubsample() error {
	if err := p.requireWarmup(); err != nil {
		return err
	}
	plate, size, err := p.subsample()
	if err != nil {
		return &InputError{message.Errorf("--kernel %s: %w", p.Config.Kernel, err)}
	}
	known, err := p.expansion()
	if err != nil {
		return err
	}
	sub := &surrogate.Subsample{Plate: plate, Size: size, Blocks: p.Config.Blocks, Proxy: model.Proxy(p.Config.Proxy)}
	rows, err := p.outOfCoreRows()
	if err != nil {
		return err
	}
	run, err := surrogate.Subsampled(context.Background(), p.Engine, p.Run, rows, p.Config.Threads(), known, sub)
	if err != nil {
		return p.kernelError(err)
	}
	p.Run, p.Config.Subsample, p.Config.Blocks = run, fmt.Sprintf("%s=%d", sub.Plate, sub.Size), sub.Blocks
	return nil
}

// subsampleOf returns the size of the plate whose likelihood is estimated from a subsample, or 0 if there is none.
func (p *Plan) subsampleOf() int {
	if s := p.Run.Surrogate; s != nil && s.Estimate != nil && !p.Config.IsVariational() {
		return s.Rows
	}
	return 0
}

// kernelError returns the error for a kernel that cannot separate a model's rows.
func (p *Plan) kernelError(err error) error {
	var o *reduce.Obstacle
	if errors.As(err, &o) {
		remedy := "use nuts"
		if p.Model.Rows != nil {
			remedy += ", which needs all rows in memory: use fewer rows, or a larger --memory"
		}
		return message.Errorf("--kernel %s: %w: %s", p.Config.Kernel, err, remedy)
	}
	return message.Errorf("--kernel %s: %w", p.Config.Kernel, err)
}

// subsample returns the plate and subsample size from the settings, or else their defaults.
func (p *Plan) subsample() (plate string, size int, err error) {
	text := p.Config.Subsample
	if text == "" {
		plate, size, _ = p.defaultSubsample()
		return plate, size, nil
	}
	plate, number, ok := strings.Cut(text, "=")
	if size, err = strconv.Atoi(number); !ok || err != nil || size < 2 {
		return "", 0, message.Errorf("--subsample %s: want PLATE=M, a plate and at least 2 of its rows", text)
	}
	return plate, size, nil
}

// requireWarmup returns an error if there is no warmup. The chains would then start where the expansion is
// uninformative.
func (p *Plan) requireWarmup() error {
	if p.Config.Warmup > 0 {
		return nil
	}
	return &InputError{message.Errorf("--kernel %s: --warmup 0: chains start from draws of the surrogate, and warmup on it is cheap: leave it at %d", p.Config.Kernel, settings.Default().Warmup)}
}

// expansion returns the stored expansion of a resumed run, or nil for a new run.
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

// keepExpansion adds the run's expansion, if it has one, to the files in its directory, so that a resumed run uses the
// same one.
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
