// Package cli is the command line of drey and of programs built with it: commands, flags, messages and exit statuses. A
// command parses its flags, calls the package that does the work, and prints the result. Files are named for their
// command.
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
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/allocation"
	"github.com/drey-sampler/drey/internal/system/heap"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/model"
)

// Every program that samples links this package, including those that never call Main: the tools of a CmdStan folder,
// and users of the Go API.
func init() { allocation.Enforce() }

// Exit statuses.
const (
	ExitDone         = 0
	ExitFailed       = 1
	ExitUsage        = 2
	ExitNotConverged = 3   // only with --require-convergence
	ExitInterrupted  = 130 // 128 + SIGINT, a shell's convention
	exitBrokenPipe   = 141 // 128 + SIGPIPE: nobody reads the output
)

// Program is the program that owns the command line: drey with its built-in models, or a user's program with one model.
type Program struct {
	Name      string // of the command
	Call      string // how messages invoke it, such as "go run ."; "" means Name
	Models    []Model
	BuiltIn   bool            // this is drey itself: commands take the name of a model
	Daemons   Daemons         // implement drey coordinator, worker and page
	Languages []Language      // modelling languages other than Go
	Config    plan.Config     // defaults of the flags
	Precision model.Precision // likewise
	Source    fs.FS           // drey's own source, with which Go models are built; may be nil
	// Diagnostics returns sections of the guide to warnings, for drey help diagnostics. A user's program has none.
	Diagnostics func(sections ...string) (string, error)

	formula    formulaFlags
	user       *store.Program // the user's program that supplies the model from another process, or nil
	packageArg string         // the argument that named its package

	// These are fields so that the linker can drop the commands, and their dependencies, from a user's program.
	builtInCommands func(*command) (cluster, others []*cobra.Command) // the commands that only drey has
	daemon          func(*command) *cobra.Command                     // the only command of a daemon's program
	// packages runs a command line that may name the Go package of a model.
	packages func(c *command, ctx context.Context, args []string) error
}

// Drey returns the program drey, with the given built-in models.
func Drey(d Daemons, models []Model) *Program {
	return &Program{Name: "drey", BuiltIn: true, Daemons: d, Models: models, Config: plan.DefaultConfig(), Precision: model.F64, builtInCommands: (*command).builtInCommands, packages: (*command).withPackages}
}

// Model is a model that a program can run.
type Model struct {
	Name  string
	About string // one line
	Kind  string // its heading in the list of models
	// Data returns the model's default data. It is nil if there are none.
	Data       func() (model.Data, error)
	DataSource string // the file that Data reads, "" if it reads none
	DataPath   string // the path of that file, if --stream-rows yes can read it instead
	New        func(p model.Precision, name string, data model.Data) (*model.Model, error)
	// NewOfParts is New for out-of-core data. It is nil if the model needs all rows at once.
	NewOfParts func(p model.Precision, name string, parts model.Parts) (*model.Model, error)
	// Function has New and NewOfParts. Without it, only this program can plan a run of the model.
	Function *model.Function
	// Funnel is plan.Config.Funnel for runs of the model.
	Funnel bool

	namesMissingData bool        // as in Text
	from             modelSource // set instead of New for a model that was read from a file
}

func (m *Model) source() modelSource {
	if m.from != nil {
		return m.from
	}
	return goSource{m}
}

// ModelOf returns the Model of a function.
func ModelOf[D any](name, about string, fn func(*model.Context, D), data func() (model.Data, error)) Model {
	f := model.FunctionOf(fn)
	return Model{Name: name, About: about, Data: data, New: f.New, NewOfParts: f.NewOfParts, Function: &f}
}

// Main runs the process's command line and returns its exit status. The first interrupt or termination signal shuts the
// command down gracefully, and the second kills it.
func Main(p *Program, args []string) int {
	heap.Prepare()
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
			for range unread { // network connections raise it too, and their writers handle the error
				if outputClosed() {
					cancel(errBrokenPipe)
				}
			}
		}()
	} else {
		signal.Ignore(syscall.SIGPIPE) // the parent may exit first, and the shutdown must still be graceful
		watchLifeline(args, func() { cancel(errInterrupted) })
	}
	return p.Run(ctx, args, Streams{os.Stdout, os.Stderr})
}

// call returns how messages invoke the program.
func (p *Program) call() string { return cmp.Or(p.Call, p.Name) }

// useLine returns the usage line of a command that takes a model.
func (p *Program) useLine(command string) string {
	switch {
	case p.BuiltIn:
		return command + " MODEL [flags]"
	case p.packageArg != "":
		return command + " " + p.packageArg + " [flags]"
	}
	return command + " [flags]"
}

// Run runs a command line and returns its exit status. Errors are written to s.Err.
func (p *Program) Run(ctx context.Context, args []string, s Streams) int {
	c := &command{Program: p, Streams: s.serialised(), began: time.Now()}
	c.reading = c.retrying(ctx)
	err := c.interruptible(ctx, func() (err error) {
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
	err = errors.Join(err, c.clear(), c.archived.Close())
	var broken *crash
	var other *ended
	switch {
	case err == nil:
		return ExitDone
	case isBrokenPipe(err):
		return exitBrokenPipe
	case errors.As(err, &other):
		return other.status
	case errors.As(err, &broken) && c.jsonLog != nil:
		c.jsonLog.Error("exiting", "reason", err.Error(), "status", ExitFailed, "stack", string(broken.stack))
		return ExitFailed
	case errors.As(err, &broken):
		p.printCrash(c.Err, broken)
		return ExitFailed
	}
	status := statusOf(err)
	if errors.Is(context.Cause(ctx), errInterrupted) && (status == ExitUsage || errors.Is(err, context.Canceled)) {
		status = ExitInterrupted // the error has lost its cause
	}
	switch {
	case c.jsonLog != nil:
		c.jsonLog.Error("exiting", "reason", err.Error(), "status", status)
	case jsonMessages():
		c.reportError(err, status)
	default:
		p.printError(c.Err, err)
	}
	return status
}

// statusOf returns the exit status for an error.
func statusOf(err error) int {
	var use *usageError
	var input *plan.InputError
	var leader *multinode.LeaderError
	switch {
	case errors.As(err, &leader):
		return leader.Status
	case errors.Is(err, errInterrupted): // whatever it has interrupted
		return ExitInterrupted
	case trouble.Of(err) != nil && !errors.Is(err, fs.ErrPermission): // the same command may succeed later, or elsewhere
		return ExitFailed
	case errors.As(err, &use), errors.As(err, &input), errors.As(err, new(archive.RefusedError)):
		return ExitUsage
	case errors.Is(err, errNotConverged):
		return ExitNotConverged
	}
	return ExitFailed
}

// execute runs the command that args name.
func (c *command) execute(ctx context.Context, root *cobra.Command, args []string) error {
	rejectRepeatedFlags(root)
	versionFlag(root)
	c.logEarlyErrors(root, args)
	root.SetArgs(versionFirst(args))
	return root.ExecuteContext(provision.WithPrompts(ctx, c.note))
}

// stackVariable adds a stack trace to internal errors.
const stackVariable = "DREY_STACK"

// crash is a recovered panic.
type crash struct {
	value any
	stack []byte
}

func (c *crash) Error() string { return fmt.Sprintf("internal error: %v", c.value) }

// printCrash reports a recovered panic.
func (p *Program) printCrash(w io.Writer, c *crash) {
	_, _ = fmt.Fprintf(w, "%s: %v\n", p.Name, c)
	if os.Getenv(stackVariable) != "" {
		_, _ = w.Write(c.stack)
		return
	}
	_, _ = fmt.Fprintf(w, "This is a bug in drey, not in your model: please report it, with the stack trace that %s=1 prints.\n", stackVariable)
}

// usageError is an error in how a command was invoked.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func usage(format string, args ...any) error { return &usageError{message.Errorf(format, args...)} }

// asUsage marks err, unless it is nil, as a usage error.
func asUsage(err error) error {
	if err == nil {
		return nil
	}
	return &usageError{err}
}

// Limits on a printed error. Names and values from the user can be of any length, and a table can have a problem in
// every column.
const (
	maxErrorLines  = 20
	maxErrorLength = 1000 // runes
)

// printError prints an error, with one line for each error that it joins.
func (p *Program) printError(w io.Writer, err error) {
	if file, ok := w.(*os.File); ok && terminal(file) {
		if columns, _ := terminalSize(file)(); columns > 0 {
			var b strings.Builder
			p.printError(&b, err)
			_, _ = io.WriteString(w, screen.Hang(b.String(), columns))
			return
		}
	}
	lines := strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' })
	for i, line := range lines {
		if i == maxErrorLines && len(lines) > maxErrorLines+1 {
			_, _ = fmt.Fprintf(w, "%s: … and %d more like these\n", p.Name, len(lines)-i)
			return
		}
		_, _ = fmt.Fprintf(w, "%s: %s\n", p.Name, shorten(line))
	}
	if source := sourceLine(err); source != "" {
		_, _ = fmt.Fprintf(w, "%s: %s\n", p.Name, shorten(source))
	}
}

// shorten elides the middle of a long message, which keeps its subject and its remedy.
func shorten(message string) string {
	if len(message) <= maxErrorLength {
		return message
	}
	r := []rune(message)
	if len(r) <= maxErrorLength {
		return message
	}
	return string(r[:maxErrorLength/2]) + " … " + string(r[len(r)-maxErrorLength/2:])
}
