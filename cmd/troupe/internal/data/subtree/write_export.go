package subtree

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"troupe/wire"
)

// An export is a YAML mapping from paths to znodes. These comments enclose it, so that a truncated file is noticed.
const (
	exportHeader = "# Troupe subtree export"
	exportFooter = "# End of export"
)

var kindNames = map[wire.NodeKind]string{wire.Persistent: "persistent", wire.Ephemeral: "ephemeral", wire.Container: "container", wire.TTL: "ttl"}

// Writer writes znodes in the YAML export format, which ParseExport parses. The format has no times or zxids, so equal trees
// give equal text.
type Writer struct {
	out *bufio.Writer
	// IncludeVersions also writes the versions of data and ACLs, which an import then preserves.
	IncludeVersions bool
}

// NewWriter begins an export.
func NewWriter(w io.Writer) *Writer {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, exportHeader)
	return &Writer{out: out}
}

// Write adds a znode to the export.
func (w *Writer) Write(n Node, numChildren int32) error {
	const maxImplicitKey = 1000 // YAML limits a key without "? " to 1,024 characters
	if key := yamlScalar(n.Path); len(key) > maxImplicitKey {
		fmt.Fprintf(w.out, "? %s\n:\n", key)
	} else {
		fmt.Fprintf(w.out, "%s:\n", key)
	}
	if n.Kind != wire.Persistent {
		fmt.Fprintf(w.out, "  kind: %s\n", kindNames[n.Kind])
	}
	if n.Kind == wire.TTL {
		fmt.Fprintf(w.out, "  ttl: %v\n", time.Duration(n.TTL)*time.Millisecond)
	}
	if len(n.ACL) == 1 {
		fmt.Fprintf(w.out, "  acl: %s\n", yamlScalar(formatACL(n.ACL[0])))
	} else {
		fmt.Fprintln(w.out, "  acl:")
		for _, a := range n.ACL {
			fmt.Fprintf(w.out, "    - %s\n", yamlScalar(formatACL(a)))
		}
	}
	// Creating the children restores a counter that equals their number. But an import skips ephemerals, and a person
	// may remove children from the file; a lower counter would then repeat the names of sequential children.
	if n.NextSequence > numChildren || n.NextSequence > 0 && n.HasSequentialChild {
		fmt.Fprintf(w.out, "  sequence: %d\n", n.NextSequence)
	}
	if w.IncludeVersions && n.Version > 0 {
		fmt.Fprintf(w.out, "  version: %d\n", n.Version)
	}
	if w.IncludeVersions && n.Aversion > 0 {
		fmt.Fprintf(w.out, "  aversion: %d\n", n.Aversion)
	}
	_, err := w.out.WriteString(formatData(n.Data)) // bufio.Writer also returns any earlier write error
	return err
}

// Close ends the export.
func (w *Writer) Close() error {
	fmt.Fprintln(w.out, exportFooter)
	return w.out.Flush()
}

func formatACL(a wire.ACL) string { return a.ID.Scheme + ":" + a.ID.ID + ":" + a.Perms.Letters() }

// formatData writes data so that an editor which strips trailing spaces or converts line ends cannot change them.
func formatData(data []byte) string {
	text := string(data)
	switch {
	case data == nil:
		return ""
	case !IsText(data):
		return "  base64: " + yamlScalar(base64.StdEncoding.EncodeToString(data)) + "\n"
	case !fitsBlock(text):
		return "  data: " + yamlScalar(text) + "\n"
	}
	var b strings.Builder
	text, newline := strings.CutSuffix(text, "\n")
	b.WriteString("  data: |")
	if !newline {
		b.WriteString("-")
	}
	for line := range strings.SplitSeq(text, "\n") {
		b.WriteString("\n")
		if line != "" {
			b.WriteString("    " + line)
		}
	}
	return b.String() + "\n"
}

// IsText reports whether data are UTF-8 without control characters other than tabs and line ends.
func IsText(data []byte) bool {
	return utf8.Valid(data) && !strings.ContainsFunc(string(data), func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' })
}

func printable(text, also string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return (!strconv.IsPrint(r) || r == utf8.RuneError) && !strings.ContainsRune(also, r)
	})
}

// fitsBlock reports whether a text has several lines, and survives as a YAML literal block.
func fitsBlock(text string) bool {
	return strings.Contains(text, "\n") && printable(text, "\n\t") && !strings.ContainsAny(text[:1], " \t\n") && !strings.HasSuffix(text, "\n\n") &&
		!strings.Contains(text+"\n", " \n") && !strings.Contains(text+"\n", "\t\n")
}

var nonStrings = []string{"null", "true", "false", "yes", "no", "on", "off", "y", "n"}

// isPlainScalar reports whether every YAML parser takes a text for a string without quotes.
func isPlainScalar(text string) bool {
	for i, c := range []byte(text) {
		mayBegin := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '/' || c == '_'
		mayFollow := '0' <= c && c <= '9' || strings.IndexByte("-.:=@+", c) >= 0
		if !mayBegin && (i == 0 || !mayFollow) {
			return false
		}
	}
	isNonString := slices.ContainsFunc(nonStrings, func(s string) bool { return strings.EqualFold(s, text) })
	return text != "" && !strings.HasSuffix(text, ":") && !isNonString
}

func yamlScalar(text string) string {
	switch {
	case isPlainScalar(text):
		return text
	case printable(text, "") && strings.ContainsAny(text, `"\`):
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return strings.ReplaceAll(strconv.Quote(text), "\ufffd", `\ufffd`) // Go's string escapes are also valid in YAML
}
