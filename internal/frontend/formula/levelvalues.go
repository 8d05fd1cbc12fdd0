package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The numbers that the levels of a factor stand for: the values behind value labels, and R's integer codes. A run that
// was stored without a column's declaration has neither, and keeps the ranks of the levels that it was fitted with.

// rely records that the model depends on the column's declaration, so that a run stores it.
func (c *column) rely() {
	c.closeLevels()
	c.field.Declared = c.data.Declared
}

// perLevel returns the expression that gives each row the number of its level.
func (c *column) perLevel(numbers []float64) expr {
	c.rely()
	return call("tensor.Lift", numbers).then("At", c.expr())
}

// levelValues returns the values of a factor that its file has as labelled numbers or as numeric text, and nil for any
// other column.
func (b *builder) levelValues(c *column, at int) expr {
	d := c.data.Declared
	if d.Is(dataset.DeclaredText) && c.levels != nil && areNumbers(c.levels) {
		return c.perLevel(parseNumbers(c.levels))
	} else if !d.Is(dataset.DeclaredLabelled) || c.levels == nil {
		return nil
	}
	indices, texts := d.Indices(c.levels), c.levels // without indices, --levels has named them by their values
	if indices != nil {
		texts = dataset.Array{Text: d.Values}.Select(indices).Text
	}
	if texts == nil || !areNumbers(texts) {
		fail(at, "the value labels of %s do not give each of its levels one number: give it the same labels in all files, "+
			"and list only those in --levels", c.field.Name)
	}
	b.note(valuesNote(c.field.Name, d))
	return c.perLevel(parseNumbers(texts))
}

// valuesNote says which numbers a labelled column has in arithmetic. R has the same, unless as_factor() was applied.
func valuesNote(name string, d *dataset.Declaration) string {
	var pairs []string
	for i, value := range d.Values {
		if d.Labels[i] != "" {
			pairs = append(pairs, fmt.Sprintf("%s for %q", value, d.Labels[i]))
		}
	}
	const shown = 5
	return fmt.Sprintf("%s has value labels, and as a number it has its values: %s", name, phrase.Some(pairs, shown))
}

// hasNumericLabels reports whether a label is a number other than its value, as when R's factor(c(4, 6, 8)) is written
// with the values 1 to 3. Arithmetic on such a column could mean either.
func hasNumericLabels(d *dataset.Declaration) bool {
	for i, value := range d.Values {
		if label := d.Labels[i]; label != "" && isNumber(label) && !slices.Equal(parseNumbers([]string{label}), parseNumbers([]string{value})) {
			return true
		}
	}
	return false
}

// factorCodes returns as.numeric() of the factor c, which the expression x stands for. As in R, the levels that no row
// has count too, unless factor() or droplevels() has removed them.
func (b *builder) factorCodes(c *column, x *node) expr {
	d := c.data.Declared
	if keepsLevels(x) && !c.ordered && (d.Is(dataset.DeclaredFactor) || d.Is(dataset.DeclaredLabelled) && x.isCall("as_factor")) {
		indices := d.Indices(c.levels)
		codes, areRanks := make([]float64, len(indices)), true
		for rank, i := range indices {
			codes[rank], areRanks = float64(i+1), areRanks && i == rank
		}
		if !areRanks || isLogical(c.levels) {
			return c.perLevel(codes)
		}
	}
	return method(c.expr(), "Float").then("Add", 1)
}

// keepsLevels reports whether x is a column, or a conversion that leaves a factor as it is.
func keepsLevels(x *node) bool {
	return x.op == "column" || x.isCall("as.factor", "as_factor") && len(x.args) == 1 && x.args[0].op == "column"
}

func isLogical(levels []string) bool {
	return slices.EqualFunc(levels, []string{"false", "true"}, strings.EqualFold)
}

// trueLabels are the levels of a two-level factor that count as 1 in arithmetic.
var trueLabels = strings.Fields("true t yes y ja j wahr oui vrai si sí sì upper")

// yesIndicator returns 1 for the level of a two-level factor that says yes, and 0 for the other. It returns nil for any
// other column.
func (c *column) yesIndicator() expr {
	yes := slices.IndexFunc(c.levels, func(level string) bool { return slices.Contains(trueLabels, strings.ToLower(level)) })
	if len(c.levels) != 2 || yes < 0 {
		return nil
	}
	if c.closeLevels(); yes == 0 {
		return method(c.expr(), "Eq", 0).then("Float")
	}
	return method(c.expr(), "Float")
}

// indicator is number for a condition or an event. Labels that say yes and no decide it, whatever their values: surveys
// often have 1 for yes and 2 for no.
func (b *builder) indicator(n *node) expr {
	if c := b.column(n.name); n.op == "column" && c != nil && b.current.nonlinearParam(n.name) == nil {
		if yes := c.yesIndicator(); yes != nil {
			return yes
		}
	}
	return b.number(n)
}

// factorNumber returns a factor column in arithmetic: its values if it has any, or else 1 for yes.
func (b *builder) factorNumber(c *column, n *node) expr {
	if d := c.data.Declared; d.Is(dataset.DeclaredLabelled) && hasNumericLabels(d) {
		fail(n.at, "the value labels of %s are numbers other than its values: as.numeric(%[1]s) gives the values, "+
			"and as.numeric(as.character(%[1]s)) the labels", n.name)
	}
	if x := b.levelValues(c, n.at); x != nil {
		return x
	}
	yes := c.yesIndicator()
	if yes == nil {
		fail(n.at, "%s is a factor, with levels such as %q, not a number; %[1]s == '%[2]s' is that level's indicator",
			n.name, c.levels[0])
	}
	return yes
}
