package dates

import "strings"

// months lists each month's names in English, German, French, Spanish and Italian, without accents.
var months = [12]string{
	"january januar janner janvier enero gennaio",
	"february februar feber fevrier febrero febbraio",
	"march marz maerz mrz mars marzo",
	"april avril abril aprile",
	"may mai mayo maggio",
	"june juni juin junio giugno",
	"july juli juillet julio luglio",
	"august aout agosto",
	"september septembre septiembre setiembre settembre",
	"october oktober octobre octubre ottobre",
	"november novembre noviembre",
	"december dezember decembre diciembre dicembre",
}

var withoutAccents = strings.NewReplacer("ä", "a", "é", "e", "û", "u")

// monthOf returns the number of the month with a name, or with an unambiguous prefix of at least three letters. It
// returns 0 for other texts.
func monthOf(name string) int {
	if len(name) < 3 || name[0] <= '9' {
		return 0
	}
	name = withoutAccents.Replace(strings.ToLower(name))
	found := 0
	for i, names := range months {
		if !strings.HasPrefix(names, name) && !strings.Contains(names, " "+name) {
			continue
		}
		if found > 0 { // ambiguous, like "jui"
			return 0
		}
		found = i + 1
	}
	return found
}
