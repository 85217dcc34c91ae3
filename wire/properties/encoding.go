package properties

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Text is the decoded content of a file, with all line endings normalized to LF.
type Text struct {
	Content string
	// encodingIssues records how each line that is not UTF-8 was decoded, by 1-based line number.
	encodingIssues map[int]EncodingIssue
}

// EncodingIssue says how a line that is not UTF-8 was decoded.
type EncodingIssue uint8

// The encoding issues.
const (
	Latin1          EncodingIssue = iota + 1 // decoded as ISO 8859-1, as Java reads a properties file
	InvalidEncoding                          // in no known encoding; characters that can't be read are U+FFFD
)

var (
	errMixedEncoding = errors.New("the file has NUL characters, so a part may be in UTF-16; save the whole file as UTF-8")
	errUTF32         = errors.New("the file is UTF-32; save it as UTF-8")
	lineEnds         = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

const endOfFile = "\x1a" // Ctrl-Z, which some DOS editors append to a file

// Decode reads UTF-8 and UTF-16, with or without a byte order mark. It marks lines that are neither.
func Decode(data []byte) (Text, error) {
	if isUTF32(data) {
		return Text{}, errUTF32
	}
	content := strings.TrimPrefix(string(data), "\ufeff")
	if order := utf16Order(data); order != nil {
		if len(data)%2 != 0 {
			return Text{}, errMixedEncoding
		}
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		content = strings.TrimPrefix(string(utf16.Decode(units)), "\ufeff")
	}
	if strings.Contains(content, "\x00") {
		return Text{}, errMixedEncoding
	}
	content = strings.TrimSuffix(lineEnds.Replace(content), endOfFile)
	if utf8.ValidString(content) {
		return Text{Content: content}, nil
	}
	t := Text{encodingIssues: map[int]EncodingIssue{}}
	lines := strings.Split(content, "\n")
	for i, line := range lines {
		if !utf8.ValidString(line) {
			lines[i], t.encodingIssues[i+1] = decodeLine(line)
		}
	}
	t.Content = strings.Join(lines, "\n")
	return t, nil
}

// utf16Order returns the byte order of UTF-16 data, or nil for other data. Without a byte order mark, UTF-16 is
// recognized by the NUL bytes of ASCII characters: configuration files begin with one such character, and have many.
func utf16Order(data []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return binary.BigEndian
	}
	var nul [2]int // number of NUL bytes at even and at odd offsets
	for i, b := range data {
		if b == 0 {
			nul[i%2]++
		}
	}
	switch many := len(data)/8 + 1; {
	case nul[1] >= many && nul[0] == 0 && data[1] == 0:
		return binary.LittleEndian
	case nul[0] >= many && nul[1] == 0 && data[0] == 0:
		return binary.BigEndian
	}
	return nil
}

func isUTF32(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff"))
}

// decodeLine decodes a line that is not valid UTF-8. It assumes ISO 8859-1, unless the line also has valid multi-byte
// UTF-8 characters, or a byte that ISO 8859-1 does not define.
func decodeLine(line string) (string, EncodingIssue) {
	runes := make([]rune, 0, len(line))
	for i := 0; i < len(line); i++ {
		if _, size := utf8.DecodeRuneInString(line[i:]); size > 1 || line[i] >= 0x80 && line[i] < 0xa0 {
			return strings.ToValidUTF8(line, string(utf8.RuneError)), InvalidEncoding
		}
		runes = append(runes, rune(line[i]))
	}
	return string(runes), Latin1
}

// lookalikeSpaces replaces characters that look like a space, or are invisible. They get into files when
// text is copied from a web page.
var lookalikeSpaces = strings.NewReplacer("\u00a0", " ", "\u2007", " ", "\u202f", " ", "\u3000", " ",
	"\u200b", "", "\u2060", "", "\ufeff", "")

// NormalizeSpaces returns the text without the look-alike and invisible spaces that copying from a web page introduces.
func (t Text) NormalizeSpaces() Text {
	t.Content = lookalikeSpaces.Replace(t.Content)
	return t
}

// IsCleanText reports whether t is clean text: validly encoded, and without control characters but tab and newline.
func (t Text) IsCleanText() bool {
	return len(t.encodingIssues) == 0 && !strings.ContainsFunc(t.Content, func(r rune) bool {
		return r < ' ' && r != '\t' && r != '\n' || r == 0x7f || r == utf8.RuneError
	})
}

// encodingIssue returns the worst encoding problem in the lines of a property, or 0. Invalid bytes outside its key and
// value do not count.
func (t Text) encodingIssue(p Property) EncodingIssue {
	var worst EncodingIssue
	for line := p.Line; line <= p.lastLine && len(t.encodingIssues) > 0; line++ {
		worst = max(worst, t.encodingIssues[line])
	}
	if worst == InvalidEncoding && !strings.ContainsRune(p.Key+p.Value, utf8.RuneError) {
		return 0
	}
	return worst
}

// ReadFilePrefix reads the beginning of a file, up to the given number of bytes.
func ReadFilePrefix(path string, most int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, most))
}
