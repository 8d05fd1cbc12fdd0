// Package cli is the command line of drey and of programs made with it: commands, flags, messages, exit statuses.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// Exit statuses.
const (
	ExitDone        = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitInterrupted = 130 // 128 + SIGINT, a shell's convention
	exitUnread      = 141 // 128 + SIGPIPE: nobody reads the output
)

// Program is what the command line belongs to: drey with the models built into it, or a user's program with one.
type Program struct {
	Name      string // of the command
	Call      string // how messages say to call it, such as "go run ."; "": by its name
	Models    []Model
	BuiltIn   bool            // this is drey itself: commands take the name of a model
	Daemons   Daemons         // what drey coordinator and drey worker run
	Languages []Language      // other than Go, in which models are written
	Config    plan.Config     // defaults of the flags
	Precision model.Precision // likewise
	Source    fs.FS           // drey's own source, with which Go models are built; may be nil
	// Diagnostics returns sections of the guide to warnings, for drey help diagnostics. A user's program has none.
	Diagnostics func(sections ...string) (string, error)

	about formulaFlags
	user  *store.Program // the user's program whose model this is, where that runs beside drey; nil: none
	word  string         // that names its package on the command line

	// What no function of a program refers to is not linked: a user's program has neither of these, nor what they need.
	own    func(*command) (cluster, others []*cobra.Command) // the commands that only drey has
	daemon func(*command) *cobra.Command                     // the one command of a program that runs a daemon
	// packages does a command line that may name the package of a model in Go.
	packages func(c *command, ctx context.Context, args []string) error
}

// Drey returns drey itself, with models that are built in.
func Drey(d Daemons, models []Model) *Program {
	return &Program{Name: "drey", BuiltIn: true, Daemons: d, Models: models, Config: plan.DefaultConfig(), Precision: model.F64, own: (*command).own, packages: (*command).withPackages}
}

// Model is a model that a program has.
type Model struct {
	Name  string
	About string // one line
	Kind  string // what it stands with in the list of models
	// Data returns the data that the model has where no file is given; nil where there are none.
	Data       func() (model.Data, error)
	DataSource string // the file that Data reads, "" if it reads none
	New        func(p model.Precision, name string, data model.Data) (*model.Model, error)
	// NewOfParts is New for data of which a part is in memory at a time; nil for a model that can't have them.
	NewOfParts func(p model.Precision, name string, parts model.Parts) (*model.Model, error)
	// Funnel is plan.Config.Funnel for runs of the model.
	Funnel bool

	from origin // of a model that was read from a text, and has no New; else nil
}

func (m *Model) origin() origin {
	if m.from != nil {
		return m.from
	}
	return function{m}
}

// ModelOf returns the Model of a function.
func ModelOf[D any](name, about string, fn func(*model.Context, D), data func() (model.Data, error)) Model {
	f := model.FunctionOf(fn)
	return Model{Name: name, About: about, Data: data, New: f.New, NewOfParts: f.NewOfParts}
}

// Streams are where commands write; progress goes to Err.
type Streams struct{ Out, Err io.Writer }

// untilEOFVariable makes the end of standard input an interrupt. A program that starts drey holds the other end: it ends the command by
// closing it, on Windows too, where processes have no signals, and a program that is killed leaves none running.
const untilEOFVariable = "DREY_UNTIL_EOF"

// ballast is the size of memory that a program asks for and never touches, so that it takes none. Garbage is collected when the heap has doubled, at
// first from 4 MB on: nine times while a model is compiled, which takes a fifth more time. With this it waits for 32 MB more.
const ballast = 32 << 20

// Main runs a command line of the process and returns its exit status. The first interrupt or termination ends the command
// in good order, the second one at once.
func Main(p *Program, args []string) int {
	defer runtime.KeepAlive(make([]byte, ballast))
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals
		signal.Stop(signals) // the next one has its usual effect
		cancel(errInterrupted)
	}()
	unread := make(chan os.Signal, 1)
	if os.Getenv(untilEOFVariable) == "" {
		signal.Notify(unread, syscall.SIGPIPE)
		go func() {
			for range unread { // of connections too, whose writers have an error and go on
				if outputUnread() {
					cancel(errUnread)
				}
			}
		}()
	} else {
		signal.Ignore(syscall.SIGPIPE) // who reads standard error may be gone first, and the command has to end in good order
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			cancel(errInterrupted)
		}()
	}
	return p.Run(ctx, args, Streams{os.Stdout, os.Stderr})
}

// call returns the words that begin a command of the program in messages.
func (p *Program) call() string { return cmp.Or(p.Call, p.Name) }

// useLine returns the usage line of a command that takes a model.
func (p *Program) useLine(command string) string {
	switch {
	case p.BuiltIn:
		return command + " MODEL [flags]"
	case p.word != "":
		return command + " " + p.word + " [flags]"
	}
	return command + " [flags]"
}

// Run runs a command line and returns its exit status. Errors are written to s.Err.
func (p *Program) Run(ctx context.Context, args []string, s Streams) int {
	c := &command{Program: p, Streams: s, began: time.Now()}
	err := c.or(ctx, func() (err error) {
		defer func() {
			if r := recover(); r != nil {
				err = &crash{r, debug.Stack()}
			}
		}()
		if p.packages != nil {
			return p.packages(c, ctx, args)
		}
		return c.execute(ctx, c.root(), args)
	})
	err = errors.Join(err, c.clear())
	var broken *crash
	var other *ended
	switch {
	case err == nil:
		return ExitDone
	case unread(err):
		return exitUnread
	case errors.As(err, &other):
		return other.status
	case errors.As(err, &broken):
		p.crashed(s.Err, broken)
		return ExitFailed
	}
	p.explain(s.Err, err)
	var use *usageError
	var input *plan.InputError
	switch {
	case errors.As(err, &use), errors.As(err, &input):
		return ExitUsage
	case errors.Is(err, errInterrupted):
		return ExitInterrupted
	}
	return ExitFailed
}

// execute calls the command that arguments name.
func (c *command) execute(ctx context.Context, root *cobra.Command, args []string) error {
	oneValueEach(root)
	versionFlag(root)
	root.SetArgs(versionFirst(args))
	return root.ExecuteContext(ctx)
}

// stackVariable makes an internal error show where it happened.
const stackVariable = "DREY_STACK"

// crash is a panic of drey's own.
type crash struct {
	value any
	stack []byte
}

func (c *crash) Error() string { return fmt.Sprintf("internal error: %v", c.value) }

// crashed reports a panic of drey's own.
func (p *Program) crashed(w io.Writer, c *crash) {
	_, _ = fmt.Fprintf(w, "%s: %v\n", p.Name, c)
	if os.Getenv(stackVariable) != "" {
		_, _ = w.Write(c.stack)
		return
	}
	_, _ = fmt.Fprintf(w, "This is a bug in drey, not in your model: please report it, with the stack trace that %s=1 prints.\n", stackVariable)
}

// usageError is an error in how a command was called.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func usage(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// asUsage makes err, unless it is nil, an error in how a command was called.
func asUsage(err error) error {
	if err == nil {
		return nil
	}
	return &usageError{err}
}

// What explain writes of an error at most: a user's names and numbers may be of any length, and as many as a table has columns.
const (
	mostProblems = 20
	longProblem  = 1000 // runes
)

// explain writes an error: a line for each of the problems that it joins.
func (p *Program) explain(w io.Writer, err error) {
	if file, ok := w.(*os.File); ok && terminal(file) {
		if columns, _ := terminalSize(file)(); columns > 0 {
			var b strings.Builder
			p.explain(&b, err)
			_, _ = io.WriteString(w, screen.Hang(b.String(), columns))
			return
		}
	}
	lines := strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' })
	for i, line := range lines {
		if i == mostProblems && len(lines) > mostProblems+1 {
			_, _ = fmt.Fprintf(w, "%s: … and %d more like these\n", p.Name, len(lines)-i)
			return
		}
		_, _ = fmt.Fprintf(w, "%s: %s\n", p.Name, shorten(line))
		if source := sourceLine(line); source != "" {
			_, _ = fmt.Fprintf(w, "%s: %s\n", p.Name, shorten(source))
		}
	}
}

// shorten leaves out the middle of a long message: what it is about is at its beginning, and what to do at its end.
func shorten(message string) string {
	if len(message) <= longProblem {
		return message
	}
	r := []rune(message)
	if len(r) <= longProblem {
		return message
	}
	return string(r[:longProblem/2]) + " … " + string(r[len(r)-longProblem/2:])
}
