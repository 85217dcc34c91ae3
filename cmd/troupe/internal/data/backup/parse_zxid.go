package backup

import (
	"fmt"
	"strconv"
	"strings"
	_ "time/tzdata" // container images have no zoneinfo

	"troupe/wire"
)

// ParseZxid parses a zxid: as hex if it has 0x or a letter, and otherwise as decimal.
func ParseZxid(s string) (wire.Zxid, error) {
	s = strings.ToLower(strings.TrimSpace(s))
	digits, hex := strings.CutPrefix(s, "0x")
	base := 10
	if hex || strings.ContainsAny(s, "abcdef") {
		base = 16
	}
	n, err := strconv.ParseUint(digits, base, 63)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not a zxid: want hex as in 0x10000002a, or decimal", s)
	}
	return wire.Zxid(n), nil
}
