package subtree

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"regexp"

	"troupe/wire/properties"
)

const (
	// chunkBytes is about how much of a large file is parsed at a time. YAML's syntax tree takes many times the text's size.
	chunkBytes = 1 << 20
	// maxChunkTokens limits the syntax tree of a text that cannot be split.
	maxChunkTokens = 1 << 20
)

// maxFileBytes limits an export file, also once its YAML aliases are expanded, and a saved plan. It is a variable for tests.
var maxFileBytes int64 = 1 << 30

var errFileTooLarge = errors.New("the file exceeds 1 GiB: export and import smaller subtrees")

var errPartialUTF16 = errors.New("the file is truncated, or only a part of it is UTF-16: save the whole file as UTF-8")

// checkedReader fails once its source has exceeded maxFileBytes. It also fails if UTF-16 ends with half a character, which
// the decoder would replace with U+FFFD.
type checkedReader struct {
	in      io.Reader
	read    int64
	isUTF16 bool
}

func (c *checkedReader) Read(b []byte) (int, error) {
	if c.read > maxFileBytes {
		return 0, errFileTooLarge
	}
	n, err := c.in.Read(b)
	if c.read == 0 && n > 0 {
		c.isUTF16 = b[0] == 0xfe || b[0] == 0xff // a byte order mark, since UTF-8 has neither byte
	}
	c.read += int64(n)
	if err == io.EOF && c.isUTF16 && c.read%2 != 0 {
		return n, errPartialUTF16
	}
	return n, err
}

// textReader reads a file in UTF-8, or in UTF-16 with a byte order mark. Guessing another encoding could change data.
func textReader(in io.Reader) io.Reader {
	checked := &checkedReader{in: in}
	if f, ok := in.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Size() > maxFileBytes {
			checked.read = info.Size() // fail at once
		}
	}
	return properties.NewReader(checked)
}

// splitExport passes a file to parse in chunks, each a YAML mapping of whole znodes.
func splitExport(file io.Reader, parse func(chunk []byte) error) error {
	var pending bytes.Buffer // what has been read, and not yet parsed
	in := io.TeeReader(textReader(file), &pending)
	if err := splitJSON(in, &pending, parse); err != nil {
		return err
	}
	for tokens := 0; ; {
		old := pending.Len()
		_, err := io.CopyN(io.Discard, in, chunkBytes)
		if err == io.EOF {
			return parse(pending.Bytes())
		}
		if err != nil {
			return err
		}
		end := lastZnodeStart(pending.Bytes(), old)
		if end == 0 {
			added := pending.Bytes()[old:]
			if tokens += countTokens(added); tokens <= maxChunkTokens && !bytes.Contains(added, []byte{0}) {
				continue
			}
			end = pending.Len() // parse refuses it, so there is no need to read on
		}
		if err := parse(pending.Next(end)); err != nil {
			return err
		}
		tokens = 0
	}
}

// splitJSON passes on chunks for as long as a file is a JSON object, and leaves the rest in pending. It only looks for the
// commas between znodes: {A,B} becomes {A} and {B}. The YAML parser reports any mistake.
func splitJSON(in io.Reader, pending *bytes.Buffer, parse func(chunk []byte) error) error {
	d := json.NewDecoder(in)
	if first, _ := d.Token(); first != json.Delim('{') {
		return nil
	}
	var fields json.RawMessage
	for parsed := int64(0); ; {
		if _, err := d.Token(); err != nil || d.Decode(&fields) != nil || !d.More() {
			return nil
		}
		text, comma := pending.Bytes(), d.InputOffset()-parsed
		// More is also true if the file breaks off here.
		if comma < chunkBytes || !bytes.HasPrefix(text[comma:], []byte(",")) {
			continue
		}
		text[comma] = '}'
		if err := parse(text[:comma+1]); err != nil {
			return err
		}
		text[comma] = '{'
		parsed += int64(len(pending.Next(int(comma))))
	}
}

// flowMappingStart matches YAML in braces, of which a part is not valid on its own.
var flowMappingStart = regexp.MustCompile(`^(\s|---|[#%][^\r\n]*[\r\n])*\{`)

// lastZnodeStart returns the offset of the last line after from that begins with a znode's path, or 0 if the text cannot be
// split there.
func lastZnodeStart(text []byte, from int) int {
	if flowMappingStart.Match(text) {
		return 0
	}
	for i := len(text) - 2; i > from; i-- {
		if text[i-1] != '\n' && text[i-1] != '\r' {
			continue
		}
		if start := string(text[i : i+2]); text[i] == '/' || start == `"/` || start == `'/` || start == "? " {
			return i
		}
	}
	return 0
}

// countTokens returns an upper bound of the number of values in a YAML text.
func countTokens(text []byte) (n int) {
	for _, separator := range []string{",", ": ", ":\n", ":\r", "- ", "-\n", "-\r", "[", "{", "?"} {
		n += bytes.Count(text, []byte(separator))
	}
	return n
}
