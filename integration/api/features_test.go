package api

import (
	"fmt"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/drey-sampler/drey"

// surface lists the features of the documented packages.
//
// A type can have several public names, since a type that moves leaves an alias behind. Features use one of them,
// and respell maps all others to it, so that such a move is not reported as a change. A type without a public name
// is written "hidden", and its members are listed under the path by which a program reaches them.
type surface struct {
	names     map[*types.TypeName]string // the name that features use for a type
	spellings map[string]string          // every public name of a type, to that one
	features  []string
	visiting  []*types.TypeName // hidden types on the current path, which may be recursive
}

func newSurface(packages []*types.Package) *surface {
	s := &surface{names: map[*types.TypeName]string{}, spellings: map[string]string{}}
	var objects []types.Object
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				objects = append(objects, o)
			}
		}
	}
	for _, aliases := range []bool{false, true} { // a definition has precedence over an alias
		for _, o := range objects {
			if name, ok := o.(*types.TypeName); ok && name.IsAlias() == aliases {
				s.addName(name)
			}
		}
	}
	for _, o := range objects {
		s.addObject(o)
	}
	return s
}

func qualified(o types.Object) string {
	if o.Pkg() == nil {
		return o.Name()
	}
	if o.Pkg().Path() == module {
		return "drey." + o.Name()
	}
	return strings.TrimPrefix(o.Pkg().Path(), module+"/") + "." + o.Name()
}

func ours(o types.Object) bool { return o.Pkg() != nil && strings.HasPrefix(o.Pkg().Path(), module) }

func (s *surface) addName(name *types.TypeName) {
	named, ok := types.Unalias(name.Type()).(*types.Named)
	if !ok || !ours(named.Obj()) || !forwardsTypeParameters(named) {
		s.spellings[qualified(name)] = s.format(name.Type())
		return
	}
	if s.names[named.Obj()] == "" {
		s.names[named.Obj()] = qualified(name)
	}
	s.spellings[qualified(name)] = s.names[named.Obj()]
}

// forwardsTypeParameters reports whether t's type arguments, if any, are the type parameters of an alias, in order.
// Such an alias is another name for the generic type, not an instance of it.
func forwardsTypeParameters(t *types.Named) bool {
	for i := range t.TypeArgs().Len() {
		if p, ok := t.TypeArgs().At(i).(*types.TypeParam); !ok || p.Index() != i {
			return false
		}
	}
	return true
}

var qualifiedName = regexp.MustCompile(`[\w/]+\.[A-Z]\w*`)

func (s *surface) respell(feature string) string {
	return qualifiedName.ReplaceAllStringFunc(feature, func(name string) string {
		if spelling, ok := s.spellings[name]; ok {
			return spelling
		}
		return name
	})
}

func (s *surface) add(format string, args ...any) {
	s.features = append(s.features, fmt.Sprintf(format, args...))
}

func (s *surface) addObject(o types.Object) {
	name := qualified(o)
	switch o := o.(type) {
	case *types.Const:
		s.addTyped("const", name, o.Type())
	case *types.Var:
		s.addTyped("var", name, o.Type())
	case *types.Func:
		s.addTyped("func", name, o.Type())
	case *types.TypeName:
		if named, ok := types.Unalias(o.Type()).(*types.Named); ok && s.names[named.Obj()] == name {
			s.addType(name, named)
		} else if ok && s.names[named.Obj()] != "" && forwardsTypeParameters(named) {
			s.add("alias %s = %s", name, s.names[named.Obj()])
		} else {
			s.add("alias %s = %s", name, s.format(o.Type()))
		}
	}
}

// addTyped adds a feature that has a type, and the members of the hidden types that it gives access to.
func (s *surface) addTyped(kind, path string, t types.Type) {
	s.add("%s %s %s", kind, path, s.format(t))
	s.addHidden(path, t)
}

func (s *surface) addHidden(path string, t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if o := t.Obj(); ours(o) && s.names[o] == "" && !slices.Contains(s.visiting, o) {
			s.visiting = append(s.visiting, o)
			s.addType(path, t)
			s.visiting = s.visiting[:len(s.visiting)-1]
		}
	case *types.Signature:
		for i := range t.Results().Len() {
			s.addHidden(fmt.Sprintf("%s(%d)", path, i), t.Results().At(i).Type())
		}
	case interface{ Elem() types.Type }:
		s.addHidden(path, t.Elem())
	}
}

func (s *surface) addType(path string, t *types.Named) {
	parameters := s.typeParameters(t.TypeParams())
	switch u := t.Underlying().(type) {
	case *types.Struct:
		s.add("type %s%s struct", path, parameters)
		if types.Comparable(t) {
			s.add("comparable %s", path)
		}
		for _, name := range fieldNames(u, nil) {
			if field, _, _ := types.LookupFieldOrMethod(t, true, nil, name); field != nil {
				if _, ok := field.(*types.Var); ok {
					s.addTyped("field", path+"."+name, field.Type())
				}
			}
		}
		// A composite literal can't name a promoted field.
		for field := range u.Fields() {
			if field.Exported() {
				s.add("key %s.%s", path, field.Name())
			}
		}
	case *types.Interface:
		s.add("type %s%s interface", path, parameters)
		if methods, sealed := methodNames(u); !sealed { // a further method would break other people's implementations
			s.add("implementable %s {%s}", path, strings.Join(methods, ", "))
		}
	default:
		s.add("type %s%s %s", path, parameters, s.format(u))
	}
	if !slices.Contains(fieldsOnly, path) {
		s.addMethods(path, t)
	}
}

// fieldsOnly are documented aliases whose methods are the sampler's passes over rows, which the manual doesn't show.
var fieldsOnly = []string{"pkg/model.General", "pkg/model.Reduced"}

func (s *surface) addMethods(path string, t *types.Named) {
	onValue := types.NewMethodSet(t)
	for m := range onValue.Methods() {
		if m.Obj().Exported() {
			s.addTyped("method", path+"."+m.Obj().Name(), m.Type())
		}
	}
	for m := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if m.Obj().Exported() && onValue.Lookup(nil, m.Obj().Name()) == nil {
			s.addTyped("pointer-method", path+"."+m.Obj().Name(), m.Type())
		}
	}
}

// fieldNames returns the exported fields of a struct, promoted ones included.
func fieldNames(t *types.Struct, outer []*types.Struct) []string {
	var names []string
	for field := range t.Fields() {
		if field.Exported() {
			names = append(names, field.Name())
		}
		inner := field.Type().Underlying()
		if pointer, ok := inner.(*types.Pointer); ok {
			inner = pointer.Elem().Underlying()
		}
		if inner, ok := inner.(*types.Struct); ok && field.Embedded() && !slices.Contains(outer, inner) {
			names = append(names, fieldNames(inner, append(outer, t))...)
		}
	}
	return names
}

// methodNames returns the methods of an interface, and whether one of them is unexported.
func methodNames(t *types.Interface) (names []string, sealed bool) {
	for m := range t.Methods() {
		names = append(names, m.Name())
		sealed = sealed || !m.Exported()
	}
	return names, sealed
}

// format writes a type without the names of parameters, which no caller depends on.
func (s *surface) format(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return s.formatNamed(t)
	case *types.TypeParam:
		return fmt.Sprintf("$%d", t.Index())
	case *types.Pointer:
		return "*" + s.format(t.Elem())
	case *types.Slice:
		return "[]" + s.format(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.format(t.Elem()))
	case *types.Map:
		return fmt.Sprintf("map[%s]%s", s.format(t.Key()), s.format(t.Elem()))
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] +
			s.format(t.Elem())
	case *types.Signature:
		return s.formatSignature(t)
	case *types.Basic:
		return types.Typ[t.Kind()].Name() // uint8 for byte
	case *types.Interface:
		if t.Empty() {
			return "any"
		}
	}
	return strings.ReplaceAll(types.TypeString(types.Unalias(t), nil), module+"/", "")
}

func (s *surface) formatNamed(t *types.Named) string {
	name := s.names[t.Obj()]
	switch {
	case !ours(t.Obj()):
		name = qualified(t.Obj())
	case name == "":
		name = "hidden"
	}
	if t.TypeArgs().Len() > 0 {
		name += "[" + strings.Join(s.formatAll(slices.Collect(t.TypeArgs().Types())), ", ") + "]"
	}
	return name
}

func (s *surface) formatAll(list []types.Type) []string {
	var texts []string
	for _, t := range list {
		texts = append(texts, s.format(t))
	}
	return texts
}

func (s *surface) formatTuple(tuple *types.Tuple) []string {
	var texts []string
	for v := range tuple.Variables() {
		texts = append(texts, s.format(v.Type()))
	}
	return texts
}

func (s *surface) formatSignature(t *types.Signature) string {
	parameters := s.formatTuple(t.Params())
	if last := len(parameters) - 1; t.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	text := s.typeParameters(t.TypeParams()) + "(" + strings.Join(parameters, ", ") + ")"
	if t.Results().Len() > 0 {
		text += " (" + strings.Join(s.formatTuple(t.Results()), ", ") + ")"
	}
	return "func" + text
}

func (s *surface) typeParameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	var constraints []types.Type
	for p := range list.TypeParams() {
		constraints = append(constraints, p.Constraint())
	}
	return "[" + strings.Join(s.formatAll(constraints), ", ") + "]"
}
