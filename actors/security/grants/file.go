// Package grants confines clients to subtrees, whatever the ACLs say. It has the format of the grants file, the table that
// gives a client's rights on a path, and the rights that each request needs. It has no I/O.
//
// A client's own server checks a write before it is ordered, a read when it is answered, and a watch event when it is sent.
// So no record depends on the grants, and the servers need not change their files at the same moment.
package grants

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"troupe/wire"
)

// Access is what a grant allows in its subtree.
type Access string

// The kinds of access, as the file spells them.
const (
	ReadOnly  Access = "r"
	ReadWrite Access = "rw"
)

// Grant gives an identity access to a subtree.
type Grant struct {
	Path     string
	Access   Access
	Identity wire.ID
}

// endMark is the last line of a file. No grant begins like it, so a file that is cut short never ends with it.
const endMark = "end"

var errNoEndMark = errors.New(`the last line is not "` + endMark + `", so the file may be empty or cut short`)

// String returns the grant as a line of the file.
func (g Grant) String() string {
	identity := g.Identity.Scheme + ":" + g.Identity.ID
	if parsed, err := parseIdentity(strings.TrimSpace(identity)); err != nil || parsed != g.Identity {
		identity = strconv.Quote(identity)
	}
	return quotePath(g.Path) + " " + string(g.Access) + " " + identity
}

func quotePath(path string) string {
	if strings.ContainsFunc(path, unicode.IsSpace) || strings.HasSuffix(path, "/*") {
		return strconv.Quote(path)
	}
	return path
}

// Format returns a file with these grants.
func Format(all []Grant) []byte {
	var text []byte
	for _, g := range all {
		text = append(append(text, g.String()...), '\n')
	}
	return append(text, endMark+"\n"...)
}

// Parse returns the grants of a file, in its order.
//
//	# PATH ACCESS IDENTITY
//	/billing       rw sasl:billing
//	"/with spaces" r  x509:CN=Report Reader,O=Example
//	end
func Parse(text []byte) (all []Grant, err error) {
	number, hasEnded := 0, false
	for line := range strings.Lines(string(text)) {
		number++
		switch line = strings.TrimSpace(line); {
		case line == "", line[0] == '#':
		case hasEnded:
			return nil, fmt.Errorf("line %d: move it above the line %q, which must be the last", number, endMark)
		case line == endMark:
			hasEnded = true
		default:
			g, err := parseLine(line)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", number, err)
			}
			all = append(all, g)
		}
	}
	if !hasEnded {
		return nil, errNoEndMark
	}
	return all, nil
}

// parseLine quotes nothing of a line that is no grant, because the key may name a file with passwords by mistake.
func parseLine(line string) (Grant, error) {
	path, rest := cutField(line)
	access, identity := cutField(rest)
	g := Grant{Path: path, Access: Access(access)}
	switch {
	case identity == "", g.Access != ReadOnly && g.Access != ReadWrite:
		return g, errors.New("want a path, r or rw, and an identity, as in: /billing rw sasl:billing")
	case !wire.ValidKeeperPath(path):
		return g, fmt.Errorf("%.100q is not the path of a znode, such as /billing", path)
	case strings.HasSuffix(path, "/*") && line[0] != '"':
		return g, errors.New("a path has no wildcards, and a grant covers the whole subtree; quote the path if a znode has the name *")
	}
	var err error
	g.Identity, err = parseIdentity(identity)
	return g, err
}

// cutField returns the first field of a text, which may be quoted, and the text after it.
func cutField(text string) (field, rest string) {
	end := 0
	if quoted, err := strconv.QuotedPrefix(text); err == nil && text[0] == '"' {
		end = len(quoted)
	}
	if space := strings.IndexFunc(text[end:], unicode.IsSpace); space >= 0 {
		field, rest = text[:end+space], strings.TrimSpace(text[end+space:])
	} else {
		field = text
	}
	if unquoted, err := strconv.Unquote(field); err == nil && end > 0 {
		field = unquoted
	}
	return field, rest
}

// parseIdentity takes the rest of a line as it is, because a certificate's subject has spaces, quotes and backslashes.
func parseIdentity(text string) (wire.ID, error) {
	isQuoted := strings.HasPrefix(text, `"`)
	if isQuoted {
		var err error
		if text, err = strconv.Unquote(text); err != nil {
			return wire.ID{}, errors.New("the quoted identity is malformed, or text follows it")
		}
	}
	scheme, name, _ := strings.Cut(text, ":")
	id := wire.ID{Scheme: scheme, ID: name}
	switch {
	case scheme != "sasl" && scheme != "x509", name == "":
		return id, errors.New("want the identity sasl:USER or x509:SUBJECT")
	case !utf8.ValidString(name):
		return id, errors.New("the identity is not valid UTF-8")
	case isQuoted:
		return id, nil
	case strings.Contains(name, " #"), strings.Contains(name, "\t#"):
		return id, errors.New("a comment needs its own line")
	case strings.ContainsFunc(name, unicode.IsControl), scheme == "sasl" && strings.ContainsFunc(name, unicode.IsSpace):
		return id, errors.New(`a line has one identity; quote one that has a space, as in "sasl:Jane Doe@EXAMPLE.COM"`)
	}
	return id, nil
}
