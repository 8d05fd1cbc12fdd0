package tensor

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
)

// Error reports a mistake in traced code: wrong shapes or dtypes, a Value used outside its region, an option out of
// range. Operations panic with it; Trace returns it.
type Error struct {
	Op   string // the operation, e.g. "add"
	Msg  string
	File string // position of the call in the caller's code, "" if unknown
	Line int
	Of   Value // the value with invalid elements, if any

	Absent bool   // a Value that was needed is the zero Value
	Site   string // the site or plate of a model that Op names, or ""
	OfSite string // the model site whose value has invalid elements, or ""
}

// Error returns the operation, the problem and the caller's position.
func (e *Error) Error() string {
	s := e.Msg
	if e.Op != "" {
		s = e.Op + ": " + s
	}
	if e.File != "" {
		s = fmt.Sprintf("%s (at %s:%d)", s, e.File, e.Line)
	}
	return s
}

// root is drey's source directory as it appears in stack frames, with a trailing slash.
var root = func() string {
	_, file, _, _ := runtime.Caller(0)
	return strings.TrimSuffix(file, "pkg/tensor/error.go")
}()

// own reports whether a source file belongs to drey: the root package, pkg, internal or cmd. Test files and examples
// count as user code. Function names cannot decide this, because a generic or inlined function carries its caller's
// name.
func own(file string) bool {
	if strings.Contains(file, "github.com/gomlx/") { // called between a model and drey when pkg/network builds a network
		return true
	}
	name, ok := strings.CutPrefix(file, root)
	if !ok || strings.HasSuffix(name, "_test.go") {
		return false
	}
	dir, _, nested := strings.Cut(name, "/")
	return !nested || dir == "pkg" || dir == "internal" || dir == "cmd"
}

// calledByModels are the folders of internal that the modelling language itself uses.
var calledByModels = []string{"compiler/", "numeric/", "system/memo/"}

// callsModels reports whether a source file is in one of drey's other internal packages. A model never calls these, so the
// stack frames beyond one belong to whatever started drey, such as cobra.
func callsModels(file string) bool {
	name, ok := strings.CutPrefix(file, root+"internal/")
	return ok && own(file) && !slices.ContainsFunc(calledByModels, func(folder string) bool { return strings.HasPrefix(name, folder) })
}

// CallerOutside returns the file and line of the innermost stack frame that is neither in drey's own packages nor in
// the Go runtime: the position in a model that an error message should report. The file is "" if drey itself made the
// call, with no user's code in between.
func CallerOutside() (string, int) {
	var pcs [64]uintptr
	for skip := 2; ; skip += len(pcs) {
		n := runtime.Callers(skip, pcs[:])
		if n == 0 {
			return "", 0
		}
		frames := runtime.CallersFrames(pcs[:n])
		for more := true; more; {
			var f runtime.Frame
			if f, more = frames.Next(); callsModels(f.File) {
				return "", 0
			}
			if !own(f.File) && !strings.HasPrefix(f.Function, "runtime.") && !strings.HasPrefix(f.Function, "reflect.") && f.Function != "" {
				return f.File, f.Line
			}
		}
	}
}

// Fail panics with an *Error at the caller's position. It is for packages that extend tracing (distributions, models).
func Fail(op, format string, args ...any) {
	file, line := CallerOutside()
	panic(&Error{Op: op, Msg: fmt.Sprintf(format, args...), File: file, Line: line})
}

// FailOf is like Fail, for an error caused by invalid elements of v.
func FailOf(v Value, op, format string, args ...any) {
	file, line := CallerOutside()
	panic(&Error{Op: op, Msg: fmt.Sprintf(format, args...), File: file, Line: line, Of: v})
}

func failAbsent(op string) {
	const msg = "absent value (an optional field without data, a field whose name begins with a small letter, " +
		"or a zero tensor.Value)"
	file, line := CallerOutside()
	panic(&Error{Op: op, Msg: msg, File: file, Line: line, Absent: true})
}

func fail(op Op, format string, args ...any) { Fail(op.String(), format, args...) }
