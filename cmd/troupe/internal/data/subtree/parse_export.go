package subtree

import (
	"bytes"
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
)

const maxErrorLength = 600

// LineError is an error in an export file, with its line number.
type LineError struct {
	Line int
	Text string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

type reader struct {
	nodes  table[Node, *Node]
	offset int   // lines before the current chunk
	size   int64 // of the nodes so far, with aliases expanded

	anchors     map[string]*yaml.Node // of earlier chunks
	dataAnchors map[*yaml.Node]bool   // unquoted data with an anchor that no alias has used yet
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

// ParseExport reads and validates a whole export, which a person may have edited or written.
func ParseExport(file io.Reader) (Nodes, error) {
	r := &reader{anchors: make(map[string]*yaml.Node), dataAnchors: make(map[*yaml.Node]bool)}
	r.nodes.spool = new(spool)
	hasHeader, hasFooter, lastLine := false, false, 0
	err := splitExport(file, func(chunk []byte) error {
		text, err := r.decode(chunk)
		if err != nil {
			return err
		}
		hasLine := func(start string) bool { return strings.HasPrefix(text, start) || strings.Contains(text, "\n"+start) }
		hasHeader, hasFooter = hasHeader || hasLine(exportHeader), hasFooter || hasLine(exportFooter)
		lastLine = r.offset + strings.Count(strings.TrimSuffix(text, "\n"), "\n") + 1
		err = r.parseChunk(text)
		r.offset += strings.Count(text, "\n")
		return err
	})
	if err != nil {
		return Nodes{}, err
	}
	if hasHeader && !hasFooter {
		return Nodes{}, &LineError{lastLine,
			fmt.Sprintf("the file is truncated: it begins with %q and lacks %q. If you shortened it on purpose, add that line", exportHeader, exportFooter)}
	}
	if err := r.checkDataAnchors(); err != nil {
		return Nodes{}, err
	}
	if r.nodes.count == 0 {
		return Nodes{}, &LineError{1, "the file has no znodes"}
	}
	return r.checkTree()
}

// decode returns the text of a chunk, with LF as its line end.
func (r *reader) decode(chunk []byte) (string, error) {
	if before, _, found := bytes.Cut(chunk, []byte{0}); found {
		return "", &LineError{r.offset + bytes.Count(before, []byte("\n")) + 1, "the file is not text: it has a NUL character; save the whole file as UTF-8"}
	}
	if len(chunk) > maxChunkTokens && countTokens(chunk) > maxChunkTokens {
		return "", &LineError{r.offset + 1, "this part of the file is too large to parse at once: start each znode's path on a line of its own, without indentation"}
	}
	if !utf8.Valid(chunk) {
		i := slices.IndexFunc(bytes.Split(chunk, []byte("\n")), func(line []byte) bool { return !utf8.Valid(line) })
		return "", &LineError{r.offset + i + 1, "this is not UTF-8: save the file as UTF-8, and write binary data as base64"}
	}
	text := strings.ReplaceAll(strings.ReplaceAll(string(chunk), "\r\n", "\n"), "\r", "\n")
	text = strings.TrimSuffix(text, "\x1a") // Ctrl-Z, which some DOS editors append to a file
	text = withYAMLStrings(text)
	forbidden := func(r rune) bool {
		return r < ' ' && r != '\t' && r != '\n' || r >= 0x7f && r <= 0x9f || r == 0x2028 || r == 0x2029 || r == 0xfffe || r == 0xffff
	}
	if i := strings.IndexFunc(text, forbidden); i >= 0 {
		c, _ := utf8.DecodeRuneInString(text[i:])
		return "", &LineError{r.offset + strings.Count(text[:i], "\n") + 1,
			fmt.Sprintf("control character %U: remove it, or escape it inside double quotes", c)}
	}
	return text, nil
}

var yamlError = regexp.MustCompile(`^yaml: (?:line (\d+): )?`)

func (r *reader) parseChunk(text string) error {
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
	switch {
	case key.Kind != yaml.ScalarNode || !wire.ValidKeeperPath(n.Path):
		return r.errorf(key,
			"%q is not a valid path: a znode path starts with / and has no trailing slash; if this is a field, indent it below its znode", n.Path)
	case IsSystemPath(n.Path):
		return r.errorf(key, "%s is reserved for the server and cannot be imported", QuotePath(n.Path))
	case fields.Kind != yaml.MappingNode && !isNull(fields):
		return r.errorf(key, "the fields of the znode %s, such as acl and data, must be on indented lines below its path", QuotePath(n.Path))
	}
	names := make([]string, 0, 8)
	seen := func(name string) bool { return slices.Contains(names, name) }
	for pair := range slices.Chunk(fields.Content, 2) {
		name := pair[0].Value
		if seen(name) {
			return r.errorf(pair[0], "%s is given twice", name)
		}
		names = append(names, name)
		if err := r.parseField(&n, pair[0], resolveAlias(pair[1])); err != nil {
			return err
		}
	}
	switch {
	case seen("acl") && len(n.ACL) == 0:
		return r.errorf(key, "%s has an empty acl: add an entry, such as world:anyone:r, or remove the field to use the parent's ACL", QuotePath(n.Path))
	case seen("data") && seen("base64"):
		return r.errorf(key, "%s has both data and base64 fields: keep only one", QuotePath(n.Path))
	case seen("ttl") != (n.Kind == wire.TTL):
		return r.errorf(key, "%s needs both 'kind: ttl' and a ttl field to be a TTL znode: add the missing field, or remove the other", QuotePath(n.Path))
	}
	if r.size += int64(len(n.Path)); r.size > maxFileBytes {
		return &LineError{n.Line, tooLargeExpanded}
	}
	r.nodes.add(&n)
	return nil
}

const tooLargeExpanded = "the znodes exceed 1 GiB, counting every alias and missing parent: split the file"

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
	r.size += int64(len(text))
	switch name {
	case "data":
		if value.Style == 0 && (strings.HasPrefix(text, "“") || strings.HasPrefix(text, "‘")) {
			return r.errorf(value,
				"the value starts with a typographic (curly) quote, which YAML treats as data: replace it with a straight quote. "+
					"If the curly quote is part of the data, enclose the whole value in straight quotes")
		}
		if !isNull(value) {
			n.Data = append([]byte{}, text...) // keep the text as written, even if it looks like a number
		}
	case "base64":
		data, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			return r.errorf(value, "%v", err)
		}
		n.Data = data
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
	entries := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		entries = value.Content
	}
	for _, entry := range entries {
		text := resolveAlias(entry).Value
		if r.size += int64(len(text)); r.size > maxFileBytes {
			return &LineError{n.Line, tooLargeExpanded}
		}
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
	return nil
}

// checkTree finds the mistakes that involve several znodes.
func (r *reader) checkTree() (Nodes, error) {
	nodes := Nodes{all: r.nodes.all, spool: r.nodes.spool}
	previous, ephemeral := new(Node), ""
	for n := range nodes.withAncestors {
		switch {
		case n.IsAboveSubtree:
			if r.size += int64(len(n.Path)); r.size > maxFileBytes {
				return Nodes{}, &LineError{n.Line, tooLargeExpanded}
			}
			continue
		case n.Path == previous.Path:
			return Nodes{}, &LineError{n.Line, fmt.Sprintf("%s is already defined in line %d", QuotePath(n.Path), previous.Line)}
		case ephemeral != "" && parentOf(n.Path) == ephemeral:
			return Nodes{}, &LineError{n.Line, fmt.Sprintf("%s is below an ephemeral znode", QuotePath(n.Path))}
		case n.Kind == wire.Ephemeral:
			ephemeral = n.Path
		}
		previous, nodes.root = n, commonRoot(nodes.root, n.Path)
	}
	return nodes, nodes.spool.err
}
