package subtree

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/properties"
)

const (
	// MaxFileBytes limits an export file, and also its content once YAML aliases are expanded.
	MaxFileBytes = 1 << 30
	// chunkBytes is about how much of a large file is parsed at a time. YAML's syntax tree takes many times the text's size.
	chunkBytes = 1 << 20
	// maxChunkTokens limits the syntax tree of a text that cannot be split, because it has no path at the start of a line.
	maxChunkTokens = 1 << 20
	maxErrorLength = 600
)

// LineError is an error in an export file, with its line number.
type LineError struct {
	Line int
	Text string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

type reader struct {
	nodes  []Node
	lines  map[string]int // line number of each path
	offset int            // lines before the current chunk
	size   int64          // of the nodes so far, with aliases expanded

	anchors     map[string]*yaml.Node // of earlier chunks
	dataAnchors map[*yaml.Node]bool   // unquoted data with an anchor that no alias has used yet
	// The parsed fields of the current chunk, which aliases share.
	data map[fieldValue][]byte
	acls map[*yaml.Node][]wire.ACL
}

type fieldValue struct {
	name  string
	value *yaml.Node
}

// errorf returns an error that is safe to print, whatever the file contains.
func (r *reader) errorf(at *yaml.Node, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	if len(text) > maxErrorLength {
		text = strings.ToValidUTF8(text[:maxErrorLength/3]+"..."+text[len(text)-maxErrorLength*2/3:], "")
	}
	if !printable(text, "") {
		text = strconv.Quote(text)
	}
	return &LineError{at.Line, text}
}

// ParseExport parses and validates an export, which a person may have edited or written.
func ParseExport(content []byte) ([]Node, error) {
	text, err := decode(content)
	if err != nil {
		return nil, err
	}
	r := &reader{lines: make(map[string]int), anchors: make(map[string]*yaml.Node), dataAnchors: make(map[*yaml.Node]bool)}
	for rest := text; rest != ""; {
		end := len(rest)
		if i := strings.Index(rest[min(chunkBytes, end):], "\n/"); i >= 0 {
			end = chunkBytes + i + 1
		}
		if err := r.parseChunk(rest[:end]); err != nil {
			return nil, err
		}
		r.offset, rest = r.offset+strings.Count(rest[:end], "\n"), rest[end:]
	}
	if lines := "\n" + text; strings.Contains(lines, "\n"+exportHeader) && !strings.Contains(lines, "\n"+exportFooter) {
		return nil, &LineError{strings.Count(strings.TrimSuffix(text, "\n"), "\n") + 1,
			fmt.Sprintf("the file is truncated: it begins with %q and lacks %q. If you shortened it on purpose, add that line", exportHeader, exportFooter)}
	}
	if err := r.checkDataAnchors(); err != nil {
		return nil, err
	}
	if len(r.nodes) == 0 {
		return nil, &LineError{1, "the file has no znodes"}
	}
	return r.nodes, r.checkParents()
}

// decode returns the text of a file in UTF-8 or UTF-16. Guessing another encoding could change data.
func decode(content []byte) (string, error) {
	t, err := properties.Decode(content)
	if err != nil {
		return "", &LineError{1, "the file is not text: " + err.Error()}
	}
	if !slices.Contains(content, 0) && !utf8.Valid(content) { // UTF-16 has NULs
		for i, line := range strings.Split(string(content), "\n") {
			if !utf8.ValidString(line) {
				return "", &LineError{i + 1, "this is not UTF-8: save the file as UTF-8, and write binary data as base64"}
			}
		}
	}
	forbidden := func(r rune) bool {
		return r < ' ' && r != '\t' && r != '\n' || r >= 0x7f && r <= 0x9f || r == 0x2028 || r == 0x2029 || r == 0xfffe || r == 0xffff
	}
	if i := strings.IndexFunc(t.Content, forbidden); i >= 0 {
		c, _ := utf8.DecodeRuneInString(t.Content[i:])
		return "", &LineError{strings.Count(t.Content[:i], "\n") + 1, fmt.Sprintf("control character %U: remove it, or escape it inside double quotes", c)}
	}
	return t.Content, nil
}

var yamlError = regexp.MustCompile(`^yaml: (?:line (\d+): )?`)

func (r *reader) parseChunk(text string) error {
	if len(text) > maxChunkTokens && countTokens(text) > maxChunkTokens {
		return &LineError{r.offset + 1, "this part of the file is too large to parse at once: start each znode's path, unquoted, on a line of its own"}
	}
	r.data, r.acls = make(map[fieldValue][]byte), make(map[*yaml.Node][]wire.ACL)
	d, shift, err := r.decoderWithAnchors(text)
	if err != nil {
		return err
	}
	lines := strings.Split(text, "\n")
	for {
		var doc yaml.Node
		err := d.Decode(&doc)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			line, why := 1, err.Error()
			if m := yamlError.FindStringSubmatch(why); m != nil {
				line, _ = strconv.Atoi(m[1]) // yields 0 for an error on line 1, whose number the YAML library omits
				why = why[len(m[0]):]
			}
			return r.errorf(&yaml.Node{Line: max(line+shift, r.offset+1)}, "invalid YAML: %s%s", why, pasteHint(text))
		}
		top := doc.Content[0]
		r.index(top, shift)
		if top.Kind != yaml.MappingNode && !isNull(top) {
			return r.errorf(top, "expected a znode path followed by a colon, as in '/app:'")
		}
		for pair := range slices.Chunk(top.Content, 2) {
			if err := r.checkLiteral(pair[1], lines); err != nil {
				return err
			}
			if err := r.parseZnode(pair[0], resolveAlias(pair[1])); err != nil {
				return err
			}
		}
	}
}

// pasteHint returns advice for a YAML error if the text has artifacts of copy and paste: code fences or no-break
// spaces.
func pasteHint(text string) string {
	switch {
	case strings.Contains("\n"+text, "\n```"):
		return "; remove the lines with ```"
	case strings.Contains(text, ":\u00a0"), strings.Contains(text, "\n\u00a0"):
		return "; the file has no-break spaces (U+00A0) where YAML needs ordinary ones"
	}
	return ""
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

func (r *reader) parseZnode(key, fields *yaml.Node) error {
	n := Node{Path: key.Value, Line: key.Line}
	switch first := r.lines[n.Path]; {
	case key.Kind != yaml.ScalarNode || !wire.ValidKeeperPath(n.Path):
		return r.errorf(key,
			"%q is not a valid path: a znode path starts with / and has no trailing slash; if this is a field, indent it below its znode", n.Path)
	case IsSystemPath(n.Path):
		return r.errorf(key, "%s is reserved for the server and cannot be imported", QuotePath(n.Path))
	case first != 0:
		return r.errorf(key, "%s is already defined in line %d", QuotePath(n.Path), first)
	case fields.Kind != yaml.MappingNode && !isNull(fields):
		return r.errorf(key, "the fields of the znode %s, such as acl and data, must be on indented lines below its path", QuotePath(n.Path))
	}
	seen := make(map[string]bool)
	for pair := range slices.Chunk(fields.Content, 2) {
		name := pair[0].Value
		if seen[name] {
			return r.errorf(pair[0], "%s is given twice", name)
		}
		seen[name] = true
		if err := r.parseField(&n, pair[0], resolveAlias(pair[1])); err != nil {
			return err
		}
	}
	switch {
	case len(n.ACL) == 0:
		return r.errorf(key, "%s has no acl field: add one, such as 'acl: world:anyone:cdrwa', which gives everybody all permissions", QuotePath(n.Path))
	case seen["data"] && seen["base64"]:
		return r.errorf(key, "%s has both data and base64 fields: keep only one", QuotePath(n.Path))
	case seen["ttl"] != (n.Kind == wire.TTL):
		return r.errorf(key, "%s needs both 'kind: ttl' and a ttl field to be a TTL znode: add the missing field, or remove the other", QuotePath(n.Path))
	}
	r.size += int64(len(n.Path) + len(n.Data))
	for _, a := range n.ACL {
		r.size += int64(len(a.ID.Scheme) + len(a.ID.ID))
	}
	if r.lines[parentOf(n.Path)] == 0 { // its ancestors will be added
		r.size += int64(len(n.Path)) * int64(strings.Count(n.Path, "/")-1) / 2
	}
	if r.size > MaxFileBytes {
		return r.errorf(key, "the znodes so far exceed 1 GiB, counting every alias and missing parent: split the file")
	}
	r.lines[n.Path], r.nodes = n.Line, append(r.nodes, n)
	return nil
}

func (r *reader) parseField(n *Node, key, value *yaml.Node) error {
	name, text := key.Value, value.Value
	var counter *int32
	switch name {
	case "sequence":
		counter = &n.NextSequence
	case "version":
		counter = &n.Version
	case "aversion":
		counter = &n.Aversion
	}
	switch {
	case name == "acl":
		return r.parseACL(n, value)
	case counter == nil && !slices.Contains([]string{"data", "base64", "kind", "ttl"}, name):
		return r.errorf(key, "unknown field %q: want data, base64, acl, kind, ttl, sequence, version or aversion", name)
	case value.Kind != yaml.ScalarNode:
		return r.errorf(value, "the field %s must be a string: put JSON and other text that begins with { or [ in single quotes", name)
	case value.Style&yaml.TaggedStyle != 0 && value.Tag != "!!str":
		return r.errorf(value, "the YAML tag %s is not supported: put text in quotes, and binary data in the field base64", value.Tag)
	}
	if data, parsed := r.data[fieldValue{name, value}]; parsed {
		n.Data = data
		return nil
	}
	switch name {
	case "data":
		if value.Style == 0 && (strings.HasPrefix(text, "“") || strings.HasPrefix(text, "‘")) {
			return r.errorf(value,
				"the value starts with a typographic (curly) quote, which YAML treats as data: replace it with a straight quote. "+
					"If the curly quote is part of the data, enclose the whole value in straight quotes")
		}
		if !isNull(value) {
			n.Data = append([]byte{}, text...) // keep the text as written, even if it looks like a number
			r.data[fieldValue{name, value}] = n.Data
		}
	case "base64":
		data, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			return r.errorf(value, "%v", err)
		}
		n.Data, r.data[fieldValue{name, value}] = data, data
	case "kind":
		for kind, known := range kindNames {
			if strings.EqualFold(text, known) {
				n.Kind = kind
				return nil
			}
		}
		return r.errorf(value, "unknown znode kind %q: want persistent, container, ttl or ephemeral", text)
	case "ttl":
		const maxTTL = 1<<40 - 1 // milliseconds, ZooKeeper's limit
		d, err := time.ParseDuration(text)
		n.TTL = d.Milliseconds()
		if err != nil || n.TTL <= 0 || n.TTL > maxTTL {
			return r.errorf(value, "ttl is %q: want a duration with a unit, as in 90s or 24h, from 1ms to 34 years", text)
		}
	default:
		v, err := strconv.ParseUint(text, 10, 31)
		*counter = int32(v)
		if err != nil {
			return r.errorf(value, "%s is %q: want a whole number from 0 to 2147483647", name, text)
		}
	}
	return nil
}

func (r *reader) parseACL(n *Node, value *yaml.Node) error {
	if acl, parsed := r.acls[value]; parsed {
		n.ACL = acl
		return nil
	}
	entries := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		entries = value.Content
	}
	for _, entry := range entries {
		text := resolveAlias(entry).Value
		first, last := strings.Index(text, ":"), strings.LastIndex(text, ":")
		if first <= 0 || first == last {
			return r.errorf(entry, "invalid ACL entry: want SCHEME:ID:PERMISSIONS, such as world:anyone:cdrwa")
		}
		a := wire.ACL{ID: wire.ID{Scheme: text[:first], ID: text[first+1 : last]}}
		var unknown []rune
		a.Perms, unknown = wire.ParsePerms(text[last+1:])
		if len(unknown) > 0 {
			return r.errorf(entry, "unknown permission %q in an ACL entry: use the letters c, d, r, w and a", unknown[0])
		}
		switch scheme := a.ID.Scheme; {
		case scheme != strings.ToLower(scheme), scheme == "auth", scheme == "world" && a.ID.ID != "anyone",
			(scheme == "ip" || scheme == "digest") && !authn.LookupScheme(scheme).IsValidID(a.ID.ID):
			return r.errorf(entry,
				"invalid ACL id for the scheme %q: "+
					"want world:anyone, ip:ADDRESS, digest:USER:HASH, sasl:USER or x509:SUBJECT, and one entry per list item", scheme)
		case isPasswordMasked(a):
			return r.errorf(entry,
				"the password hash of this ACL entry is masked, so it cannot be imported: export the znode again as a user with the ADMIN permission")
		}
		n.ACL = append(n.ACL, a)
	}
	n.ACL = slices.Clip(n.ACL)
	r.acls[value] = n.ACL
	return nil
}

// checkParents refuses a znode below an ephemeral one.
func (r *reader) checkParents() error {
	ephemeral := make(map[string]bool)
	for _, n := range r.nodes {
		if n.Kind == wire.Ephemeral {
			ephemeral[n.Path] = true
		}
	}
	for _, n := range r.nodes {
		if ephemeral[parentOf(n.Path)] {
			return &LineError{n.Line, fmt.Sprintf("%s is below an ephemeral znode", QuotePath(n.Path))}
		}
	}
	return nil
}
