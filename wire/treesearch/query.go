package treesearch

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"troupe/wire"
)

const (
	// maxUnpackedBytes is how much of a gzip value is searched.
	maxUnpackedBytes = 8 << 20
	// An excerpt begins up to excerptLead bytes before the match, and has up to excerptBytes.
	excerptLead, excerptBytes = 20, 120
)

// Query selects znodes. An empty text is no condition.
type Query struct {
	// Name is a part of a znode's name, or a pattern for the whole name, in which * stands for any text and ? for one
	// character. A percent-encoded name also matches decoded. With slashes, as in brokers/ids, it includes the parents' names.
	Name string
	// Content is a part of a znode's data, which are unpacked if they are gzip.
	Content    string
	IgnoreCase bool
	// Either selects the znodes that meet one of two conditions, instead of both.
	Either bool
}

// matcher is a compiled Query. Data are not matched by a regular expression, whose time grows with the product of both lengths.
type matcher struct {
	query   Query
	name    *regexp.Regexp
	content []byte
}

func newMatcher(q Query) (m matcher, err error) {
	m = matcher{query: q, content: []byte(q.Content)}
	name := regexp.QuoteMeta(q.Name)
	if strings.ContainsAny(q.Name, "*?") { // a name can be a URL with a question mark, so the literal text matches too
		name += "|^" + strings.NewReplacer(`\*`, ".*", `\?`, ".").Replace(name) + "$"
	}
	if q.IgnoreCase {
		name = "(?i)" + name
		m.content = lowerCase(m.content)
	}
	m.name, err = regexp.Compile(name)
	return m, err
}

// lowerCase keeps every byte at its position, unlike bytes.ToLower.
func lowerCase(data []byte) []byte {
	lower := bytes.Clone(data)
	for i, b := range data {
		switch {
		case 'A' <= b && b <= 'Z':
			lower[i] += 'a' - 'A'
		case b >= utf8.RuneSelf && utf8.RuneStart(b):
			if r, size := utf8.DecodeRune(data[i:]); size > 1 && utf8.RuneLen(unicode.ToLower(r)) == size {
				utf8.EncodeRune(lower[i:], unicode.ToLower(r))
			}
		}
	}
	return lower
}

// DecodeName returns a percent-encoded name, as Dubbo writes it, decoded. It returns any other name as it is.
func DecodeName(name string) string {
	if decoded, err := url.PathUnescape(name); err == nil {
		return decoded
	}
	return name
}

func (m matcher) matchesName(path string) bool {
	_, name := wire.SplitPath(path)
	if m.name.MatchString(name) || m.matchesWithParents(path) {
		return true
	}
	decoded := DecodeName(name)
	return decoded != name && m.name.MatchString(decoded)
}

// matchesWithParents takes one parent for each slash in the query, so that brokers/ids does not match all below that znode.
func (m matcher) matchesWithParents(path string) bool {
	parents := strings.Count(m.query.Name, "/")
	if parents == 0 {
		return false
	}
	names := strings.Split(path, "/")
	return m.name.MatchString(strings.Join(names[max(0, len(names)-1-parents):], "/"))
}

func (m matcher) needsData(path string) bool {
	return len(m.content) > 0 && (m.query.Either || m.matchesName(path))
}

func (m matcher) matches(path string, content contentMatch) bool {
	if m.query.Either {
		return content.found || m.matchesName(path)
	}
	return (len(m.content) == 0 || content.found) && m.matchesName(path)
}

// contentMatch is the result of searching one value.
type contentMatch struct {
	found      bool
	excerpt    string
	incomplete bool // nothing was found, but only a part could be unpacked
}

func (m matcher) matchContent(data []byte) contentMatch {
	data, complete := unpack(data)
	searched := data
	if m.query.IgnoreCase {
		searched = lowerCase(data)
	}
	at := bytes.Index(searched, m.content)
	if at < 0 {
		return contentMatch{incomplete: !complete}
	}
	return contentMatch{found: true, excerpt: excerpt(data, at)}
}

// unpack returns the content of a gzip value, and any other value as it is.
func unpack(data []byte) (content []byte, complete bool) {
	if !bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		return data, true
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return data, true // it only begins like gzip
	}
	content, err = io.ReadAll(io.LimitReader(r, maxUnpackedBytes+1))
	return content, err == nil && len(content) <= maxUnpackedBytes
}

// excerpt returns the text around a position, on one line.
func excerpt(data []byte, at int) string {
	from := max(at-excerptLead, 0)
	to := min(from+excerptBytes, len(data))
	isGap := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	text := strings.Join(strings.FieldsFunc(strings.ToValidUTF8(string(data[from:to]), " "), isGap), " ")
	if from > 0 {
		text = "…" + text
	}
	if to < len(data) {
		text += "…"
	}
	return text
}
