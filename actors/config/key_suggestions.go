package config

import (
	"maps"
	"slices"
	"strings"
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
		if n := editDistance(strings.ToLower(known), strings.ToLower(name), least); n < least {
			nearest, least = known, n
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

// editDistance returns the number of insertions, deletions, substitutions and transpositions between two names. The
// third argument is a cutoff, which is returned at once if the lengths differ by that much or more.
func editDistance(one, other string, most int) int {
	if max(len(one)-len(other), len(other)-len(one)) >= most {
		return most
	}
	var before []int // the row above the last one
	row := make([]int, len(other)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(one); i++ {
		next := make([]int, len(other)+1)
		next[0] = i
		for j := 1; j <= len(other); j++ {
			wrong := 0
			if one[i-1] != other[j-1] {
				wrong = 1
			}
			next[j] = min(row[j]+1, next[j-1]+1, row[j-1]+wrong)
			if i > 1 && j > 1 && one[i-1] == other[j-2] && one[i-2] == other[j-1] {
				next[j] = min(next[j], before[j-2]+1)
			}
		}
		before, row = row, next
	}
	return row[len(other)]
}
