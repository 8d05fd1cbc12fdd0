package syntax

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// tokenKind says what a token is.
type tokenKind uint8

const (
	endOfText tokenKind = iota
	word
	whole
	fraction
	imaginary
	quoted
	mark
)

// token is a word, number, text or mark of a program.
type token struct {
	Place
	kind tokenKind
	text string
}

// String describes the token for messages.
func (t token) String() string {
	switch t.kind {
	case endOfText:
		return "the end of the program"
	case quoted:
		return fmt.Sprintf("the text %q", t.text)
	}
	return "'" + t.text + "'"
}

// marks are those of more than one character, the longest first.
var marks = []string{"%/%", ".*=", "./=", ".*", "./", ".^", "+=", "-=", "*=", "/=", "==", "!=", "<=", ">=", "||", "&&"}

// Source is a program's text with what it includes.
type Source struct {
	files   map[string]string // by the name in the #include; "" is the program
	include func(name string) (string, error)
	inside  []string // files that are being read
}

// lexer makes tokens of one file.
type lexer struct {
	of           *Source
	file, rest   string
	line, column int
	tokens       []token
}

// tokens returns the tokens of a file, with those of files that it includes in their places.
func (t *Source) tokens(file, text string) ([]token, error) {
	t.files[file] = text
	l := &lexer{of: t, file: file, rest: text, line: 1, column: 1}
	for {
		if err := l.space(); err != nil {
			return nil, err
		}
		if l.rest == "" {
			l.tokens = append(l.tokens, token{Place: l.here()})
			return l.tokens, nil
		}
		if err := l.next(); err != nil {
			return nil, err
		}
	}
}

func (l *lexer) here() Place { return Place{l.file, l.line, l.column} }

// skip goes past n bytes.
func (l *lexer) skip(n int) string {
	text := l.rest[:n]
	l.rest = l.rest[n:]
	if i := strings.LastIndexByte(text, '\n'); i >= 0 {
		l.line += strings.Count(text, "\n")
		l.column = 1 + utf8.RuneCountInString(text[i+1:])
	} else {
		l.column += utf8.RuneCountInString(text)
	}
	return text
}

// space goes past blanks and comments.
func (l *lexer) space() error {
	for l.rest != "" {
		switch {
		case strings.ContainsRune(" \t\r\n\f", rune(l.rest[0])):
			l.skip(1)
		case strings.HasPrefix(l.rest, "\ufeff"):
			l.rest = l.rest[len("\ufeff"):]
		case strings.HasPrefix(l.rest, "//"):
			l.skip(l.lineEnd())
		case strings.HasPrefix(l.rest, "/*"):
			end := strings.Index(l.rest[2:], "*/")
			if end < 0 {
				return Errorf(l.here(), "this comment has no end: write */ after it")
			}
			l.skip(end + 4)
		default:
			return nil
		}
	}
	return nil
}

// lineEnd returns the length of what is left of the line.
func (l *lexer) lineEnd() int {
	if i := strings.IndexByte(l.rest, '\n'); i >= 0 {
		return i
	}
	return len(l.rest)
}

func (l *lexer) next() error {
	c, _ := utf8.DecodeRuneInString(l.rest)
	at := l.here()
	switch {
	case c == '#':
		return l.directive()
	case c == '"':
		end := strings.IndexAny(l.rest[1:], "\"\n")
		if end < 0 || l.rest[1+end] == '\n' {
			return Errorf(at, "this text has no end: write \" after it")
		}
		text := l.skip(end + 2)
		l.add(at, quoted, text[1:len(text)-1])
	case unicode.IsDigit(c) || c == '.' && len(l.rest) > 1 && l.rest[1] >= '0' && l.rest[1] <= '9':
		return l.number(at)
	case unicode.IsLetter(c) || c == '_':
		n := strings.IndexFunc(l.rest, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '_' })
		if n < 0 {
			n = len(l.rest)
		}
		return l.word(at, l.skip(n))
	default:
		for _, m := range marks {
			if strings.HasPrefix(l.rest, m) {
				l.add(at, mark, l.skip(len(m)))
				return nil
			}
		}
		if !strings.ContainsRune("{}()[]<>,;|?:!-+^'*/%\\.=~", c) {
			return Errorf(at, "the character %q has no meaning here", c)
		}
		l.add(at, mark, l.skip(1))
	}
	return nil
}

func (l *lexer) add(at Place, kind tokenKind, text string) {
	l.tokens = append(l.tokens, token{at, kind, text})
}

func (l *lexer) word(at Place, text string) error {
	if i := strings.IndexFunc(text, func(c rune) bool { return c > unicode.MaxASCII }); i >= 0 {
		return Errorf(at, "names have the letters a to z, digits and underscores: %q has others", text)
	}
	if text[0] == '_' {
		return Errorf(at, "names begin with a letter: call %q something else", text)
	}
	l.add(at, word, text)
	return nil
}

// number reads a number, or the index of a part of a tuple: t.1.2 has two.
func (l *lexer) number(at Place) error {
	if l.rest[0] == '.' && l.afterValue() {
		l.add(at, mark, l.skip(1))
		l.add(l.here(), whole, l.skip(l.digits(0)))
		return nil
	}
	n, kind := l.digits(0), whole
	if n < len(l.rest) && l.rest[n] == '.' {
		n, kind = l.digits(n+1), fraction
	}
	if n < len(l.rest) && (l.rest[n] == 'e' || l.rest[n] == 'E') {
		m := n + 1
		if m < len(l.rest) && (l.rest[m] == '+' || l.rest[m] == '-') {
			m++
		}
		if end := l.digits(m); end > m {
			n, kind = end, fraction
		}
	}
	text := strings.ReplaceAll(l.skip(n), "_", "")
	if l.rest != "" && (unicode.IsLetter(rune(l.rest[0])) || l.rest[0] == '_') {
		if l.rest[0] != 'i' || len(l.rest) > 1 && (unicode.IsLetter(rune(l.rest[1])) || unicode.IsDigit(rune(l.rest[1]))) {
			return Errorf(at, "a name can't begin with a digit")
		}
		l.skip(1)
		kind = imaginary
	}
	l.add(at, kind, text)
	return nil
}

// digits returns where the digits end that begin at a place of the rest.
func (l *lexer) digits(from int) int {
	for from < len(l.rest) && (l.rest[from] >= '0' && l.rest[from] <= '9' || l.rest[from] == '_' && from > 0 && from+1 < len(l.rest) && l.rest[from+1] >= '0' && l.rest[from+1] <= '9') {
		from++
	}
	return from
}

// afterValue reports whether the last token ends an expression which may be a tuple, with nothing between.
func (l *lexer) afterValue() bool {
	if len(l.tokens) == 0 {
		return false
	}
	last := l.tokens[len(l.tokens)-1]
	touches := last.File == l.file && last.Line == l.line && last.Column+utf8.RuneCountInString(last.text) == l.column
	part := last.kind == whole && len(l.tokens) > 1 && l.tokens[len(l.tokens)-2].text == "." && l.tokens[len(l.tokens)-2].kind == mark
	return touches && (last.kind == word || last.kind == mark && (last.text == ")" || last.text == "]") || part)
}

// directive reads #include. A # of older programs begins a comment.
func (l *lexer) directive() error {
	at := l.here()
	line := l.skip(l.lineEnd())
	name, ok := strings.CutPrefix(line, "#include")
	if !ok {
		return Errorf(at, "comments begin with // and no longer with #")
	}
	name, _, _ = strings.Cut(name, "//")
	name = strings.Trim(strings.TrimSpace(name), "\"<>")
	for _, f := range l.of.inside {
		if f == name {
			return Errorf(at, "%s includes itself", name)
		}
	}
	if l.of.include == nil {
		return Errorf(at, "this program can't include files")
	}
	text, err := l.of.include(name)
	if err != nil {
		return Errorf(at, "#include %s: %v", name, err)
	}
	l.of.inside = append(l.of.inside, name)
	defer func() { l.of.inside = l.of.inside[:len(l.of.inside)-1] }()
	tokens, err := l.of.tokens(name, text)
	if err != nil {
		return err
	}
	l.tokens = append(l.tokens, tokens[:len(tokens)-1]...)
	return nil
}
