package coordinator

import (
	"strings"
	"testing"
)

// TestLimits checks that every line that names a user applies, or otherwise the default line, and that the users of one
// line share its cores.
func TestLimits(t *testing.T) {
	l, err := ParseLimits("# cores at once\n16 ann\n\n32\tbob carol@lab ann # together\n8 *\n")
	if err != nil {
		t.Fatal(err)
	}
	of := l.Quotas()
	text := func(by string) string {
		var out []string
		for _, b := range of(by) {
			out = append(out, b.Name)
		}
		return strings.Join(out, ", ")
	}
	for by, want := range map[string]string{
		"ann": "ann, bob carol@lab ann", "bob@home": "bob carol@lab ann", "carol@lab": "bob carol@lab ann", "carol@home": "carol@home", "bobby": "bobby", "": "",
	} {
		if got := text(by); got != want {
			t.Errorf("%q is under %q, want %q", by, got, want)
		}
	}
	dave := of("dave")[0]
	if of("bob")[0] != of("ann")[1] || of("dave")[0] != dave || of("dave")[0] == of("erin")[0] || of("dave")[0].Max != 8 {
		t.Error("cores are shared by others than the lines say")
	}
	for text, want := range map[string]string{
		"ann 16": `line 1, "ann 16": want a number`, "\n7": `line 2, "7": want`, "-1 ann": "line 1", "8 * ann": "stands alone", "8 *\n9 *": "line 2: there is",
	} {
		if _, err := ParseLimits(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if none, err := ParseLimits(""); err != nil || none.Quotas()("ann") != nil {
		t.Errorf("an empty file limits somebody, %v", err)
	}
}
