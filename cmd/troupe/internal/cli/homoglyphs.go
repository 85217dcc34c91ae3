package cli

import (
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// homoglyphs are Unicode characters that many fonts draw like ASCII. Each resembles the character at the same index in
// latinLookalikes.
const (
	homoglyphs      = "аеорсухіјѕԁԛԝһӏАВЕКМНОРСТХУІЈЅαορνικυτΑΒΕΖΗΙΚΜΝΟΡΤΥΧօսոհՕՍ−"
	latinLookalikes = "aeopcyxijsdqwhlABEKMHOPCTXYIJSaopvikutABEZHIKMNOPTYXounhOU-"
)

var homoglyphToLatin = func() map[rune]rune {
	below, all := []rune(latinLookalikes), map[rune]rune{}
	for i, r := range []rune(homoglyphs) {
		all[r] = below[i]
	}
	return all
}()

// skeleton normalizes a name so that names that look alike map to the same string.
func skeleton(name string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case homoglyphToLatin[r] != 0:
			return homoglyphToLatin[r]
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Pd, r):
			return '-'
		case !unicode.IsGraphic(r), unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
			return -1
		}
		return r
	}, norm.NFKD.String(name)))
}

// disambiguate prepares a list of names for a terminal. Names that look like another name, or like several names, are
// quoted, with non-ASCII characters escaped.
func disambiguate(names []string) []string {
	alike := map[string]int{}
	for _, name := range names {
		alike[skeleton(output.EscapeControls(name))]++
	}
	shown := make([]string, len(names))
	for i, name := range names {
		quoted := strconv.QuoteToASCII(name)
		shown[i] = name
		if strings.Contains(name, ", ") || alike[skeleton(output.EscapeControls(name))] > 1 && (quoted != `"`+name+`"` || strings.TrimSpace(name) != name) {
			shown[i] = quoted
		}
	}
	return shown
}
