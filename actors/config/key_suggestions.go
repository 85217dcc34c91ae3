package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/hbollon/go-edlib"
)

// suggest returns the known key that an unknown one probably means, or "". The two differ in case, by one or two typos,
// or by a prefix.
func (x keyIndex) suggest(name string) string {
	for known := range x.exact {
		if strings.EqualFold(known, name) {
			return known
		}
	}
	for _, k := range x.prefixes {
		if prefix := strings.TrimSuffix(k.Name, "*"); len(name) > len(prefix) && strings.EqualFold(name[:len(prefix)], prefix) {
			return prefix + name[len(prefix):]
		}
	}
	candidates := slices.Sorted(maps.Keys(x.exact))
	if _, number, found := strings.Cut(name, "."); found && strings.Trim(number, "0123456789") == "" {
		candidates = append(candidates, "server."+number, "group."+number, "weight."+number)
	}
	nearest, least := "", min(2, len(name)/4)+1
	var longer []string
	for _, known := range candidates {
		if max(len(known)-len(name), len(name)-len(known)) < least { // spares the quadratic work for a very long name
			if n := edlib.OSADamerauLevenshteinDistance(strings.ToLower(known), strings.ToLower(name)); n < least {
				nearest, least = known, n
			}
		}
		if strings.HasSuffix(strings.ToLower(known), "."+strings.ToLower(name)) {
			longer = append(longer, known)
		}
	}
	if nearest == "" && len(longer) == 1 {
		return longer[0]
	}
	return nearest
}
