package cli

import (
	"encoding/base64"
	"fmt"
	"strings"
)

// decodeData returns the znode data given in a command's argument. With -b the argument is base64, which may contain
// line breaks and may lack padding.
func (c *invocation) decodeData(text string) ([]byte, error) {
	if !c.hasFlag('b') {
		return []byte(text), nil
	}
	data, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(text), ""), "="))
	if err != nil {
		return nil, usageErrorf("The data is not in base64: %v", err)
	}
	return data, nil
}

// printEncoded prints a znode's data in an encoding that shows all bytes. For a znode without data it
// encodes the text null, as zkCli does.
func (c *invocation) printEncoded(b []byte, encode func([]byte) string) {
	shown := b
	if b == nil {
		shown = []byte("null")
	}
	c.line("%s", encode(shown))
	c.fieldData(b)
}

const (
	hexDumpHeader = "         +-------------------------------------------------+\n" +
		"         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n" + hexDumpRule
	hexDumpRule = "+--------+-------------------------------------------------+----------------+"
)

// hexDump formats b as zkCli does with -x: sixteen bytes a line, in hexadecimal and as text.
func hexDump(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	var out strings.Builder
	out.WriteString(hexDumpHeader)
	for at := 0; at < len(b); at += 16 {
		row := b[at:min(at+16, len(b))]
		text := strings.Map(func(r rune) rune {
			if r <= 0x1f || r >= 0x7f {
				return '.'
			}
			return r
		}, latin1(row))
		fmt.Fprintf(&out, "\n|%08x| %-48s|%-16s|", at, strings.TrimSpace(fmt.Sprintf("% x", row)), text)
	}
	out.WriteString("\n" + hexDumpRule)
	return out.String()
}

// latin1 returns a string with one character for each byte.
func latin1(b []byte) string {
	runes := make([]rune, len(b))
	for i, c := range b {
		runes[i] = rune(c)
	}
	return string(runes)
}
