package config

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"troupe/cluster/membership"
	"troupe/wire/properties"
)

// intRule returns a rule that parses an integer within the given bounds into field. expected describes the value in error
// messages.
func intRule(field *int, least, most int, expected string) rule {
	return func(p *parser, e entry) {
		if v, ok := p.parseInt(e, least, most, expected); ok {
			*field = v
		}
	}
}

// limitRule returns a rule that parses a limit into field. Zero and negative values mean no limit, and are stored as 0.
func limitRule(field *int, what string) rule {
	return func(p *parser, e entry) {
		if v, ok := p.parseInt(e, math.MinInt32, math.MaxInt32, what+", 0 for no limit"); ok {
			*field = max(v, 0)
		}
	}
}

// millisRule returns a rule that parses a number of milliseconds within the given bounds into field.
func millisRule(field *time.Duration, least, most int, what string) rule {
	return func(p *parser, e entry) {
		if v, ok := p.parseInt(e, least, most, what+" in milliseconds"); ok {
			*field = time.Duration(v) * time.Millisecond
		}
	}
}

// boolRule returns a rule that parses true, false, yes or no into field.
func boolRule(field *bool) rule {
	return func(p *parser, e entry) {
		if v, ok := p.parseBool(e); ok {
			*field = v
		}
	}
}

// address returns a rule for a local address. It refuses "", which means all interfaces here but loopback in Apache
// ZooKeeper, so that an unfilled template cannot expose a port.
func address(field *string) rule {
	return func(p *parser, e entry) {
		if h, ok := p.address(e); ok {
			*field = h
		}
	}
}

// oneTimeOverride returns a rule for a boolean that disables a safety check for one start. It warns about the
// consequence while the key is true.
func oneTimeOverride(field *bool, consequence string) rule {
	return func(p *parser, e entry) {
		*field, _ = p.parseBool(e)
		if *field {
			p.warn(e, consequence+"; remove the line now: it is meant for one start only")
		}
	}
}

// directoryRule returns a rule that parses a directory path into field.
func directoryRule(field *string) rule {
	return func(p *parser, e entry) {
		if path, ok := p.path(e); ok {
			*field = path
		}
	}
}

func (p *parser) path(e entry) (string, bool) {
	if e.value == "" || strings.ContainsRune(e.value, 0) {
		p.invalidValue(e, "want the path of a directory or file")
		return "", false
	}
	if reason := suspiciousPath(e); reason != "" {
		p.warn(e, reason+", so the value is read as "+properties.TruncateAndEscape(e.value))
	}
	return e.value, true
}

// suspiciousPath returns why a path is probably not what its author meant, or "".
func suspiciousPath(e entry) string {
	switch {
	case e.lossy:
		return `a backslash is an escape in this file (write / or \\)`
	case trailingComment.MatchString(e.value):
		return "a comment needs its own line"
	case strings.ContainsAny(e.value[:1], `"'`):
		return "quotation marks are taken literally"
	case strings.HasPrefix(e.value, "~"), strings.Contains(e.value, "${"), strings.HasPrefix(e.value, "$"):
		return "variables and ~ are taken literally"
	case strings.ContainsFunc(e.value, func(r rune) bool { return r != ' ' && !unicode.IsGraphic(r) || r != ' ' && unicode.IsSpace(r) }):
		return "the value contains an invisible character"
	}
	return ""
}

// trailingComment matches what looks like a trailing comment after a path.
var trailingComment = regexp.MustCompile(`\s(#|//|;|!)`)

// address parses the value of e as an address of this machine to listen on.
func (p *parser) address(e entry) (string, bool) {
	h, err := membership.ParseHost(e.value)
	if err != nil {
		p.invalidValue(e, fmt.Sprintf("%v; want a host name or an address of this machine, without a port", err))
	}
	return h, err == nil
}

// parseInt parses the value of e as a decimal or 0x-prefixed integer within the given bounds, like Java's Integer.decode.
// expected describes the value in error messages.
func (p *parser) parseInt(e entry, least, most int, expected string) (int, bool) {
	v, err := parseNumber(e.value)
	if err == nil && v >= int64(least) && v <= int64(most) {
		return int(v), true
	}
	reason := "want " + expected
	if least > math.MinInt32 {
		reason += fmt.Sprintf(", from %d to %d", least, most)
	}
	if strings.ContainsAny(e.value, "#!") {
		reason += " (a comment needs its own line)"
	}
	p.invalidValue(e, reason)
	return 0, false
}

func parseNumber(s string) (int64, error) {
	digits, base := s, 10
	if len(s) > 2 && (s[:2] == "0x" || s[:2] == "0X") {
		digits, base = s[2:], 16
		if digits[0] == '-' || digits[0] == '+' {
			return 0, errors.New("a hexadecimal number must not have a sign after 0x")
		}
	}
	return strconv.ParseInt(digits, base, 32)
}

// durationUnits has the units that Apache ZooKeeper knows for times, in lower case.
var durationUnits = []struct {
	name string
	time.Duration
}{{"ms", time.Millisecond}, {"s", time.Second}, {"m", time.Minute}, {"h", time.Hour}, {"d", 24 * time.Hour}}

// parseDuration parses an integer with an optional suffix (ms, s, m, h or d). unit applies if there is no suffix.
func parseDuration(s string, unit time.Duration) (time.Duration, bool) {
	digits := strings.ToLower(s)
	for _, u := range durationUnits {
		if number, ok := strings.CutSuffix(digits, u.name); ok {
			digits, unit = number, u.Duration
			break
		}
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || n > int64(math.MaxInt64/unit) {
		return 0, false
	}
	return time.Duration(n) * unit, true
}

func (p *parser) parseBool(e entry) (value, ok bool) {
	switch strings.ToLower(e.value) {
	case "true", "yes":
		return true, true
	case "false", "no":
		return false, true
	}
	p.invalidValue(e, "want true or false, or yes or no")
	return false, false
}
