package properties

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text is the decoded content of a file, with all line endings normalized to LF.
type Text struct{ Content string }

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

const endOfFile = "\x1a" // Ctrl-Z, which some DOS editors append to a file

// Decode reads UTF-8, and UTF-16 with a byte order mark. Invalid bytes become U+FFFD, so that they do no harm in a
// comment. The caller refuses them in a value, with IsText.
func Decode(data []byte) (Text, error) {
	data, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return Text{}, err
	}
	content := lineEnds.Replace(strings.ToValidUTF8(string(data), string(utf8.RuneError)))
	if before, _, found := strings.Cut(content, "\x00"); found {
		return Text{}, fmt.Errorf("line %d has a NUL character; save the whole file as UTF-8", strings.Count(before, "\n")+1)
	}
	return Text{Content: strings.TrimSuffix(content, endOfFile)}, nil
}

// NewReader returns the UTF-8 of a stream in one of Decode's encodings, without a byte order mark.
func NewReader(in io.Reader) io.Reader {
	return transform.NewReader(in, unicode.BOMOverride(transform.Nop))
}

// IsText reports whether a part of a Text was validly encoded.
func IsText(s string) bool { return !strings.ContainsRune(s, utf8.RuneError) }

// CheckText returns an error for the first property that was not validly encoded.
func CheckText(all []Property) error {
	for _, p := range all {
		if !IsText(p.Key + p.Value) {
			return fmt.Errorf("line %d is not valid UTF-8; save the file as UTF-8", p.Line)
		}
	}
	return nil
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
	return !strings.ContainsFunc(t.Content, func(r rune) bool {
		return r < ' ' && r != '\t' && r != '\n' || r == 0x7f || r == utf8.RuneError
	})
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
