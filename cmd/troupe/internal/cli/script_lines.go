package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode/utf8"

	"troupe/wire/properties"
)

// maxLineBytes limits a line of a script, which may contain a znode's data.
const maxLineBytes = 64 << 20

// scriptLines yields the lines of a script as they arrive. It ends with an error at a line that is not text, since the later
// commands may depend on that one.
func scriptLines(in io.Reader) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		input := bufio.NewScanner(properties.NewReader(in))
		input.Buffer(nil, maxLineBytes)
		for number := 1; input.Scan(); number++ {
			text, err := properties.Decode(input.Bytes())
			if err != nil || !utf8.Valid(input.Bytes()) {
				yield("", fmt.Errorf("line %d %w", number, errNotText))
				return
			}
			for line := range strings.SplitSeq(text.Content, "\n") { // the scanner does not split at a carriage return
				if !yield(line, nil) {
					return
				}
			}
		}
		if err := input.Err(); err != nil {
			yield("", err)
		}
	}
}

var errNotText = errors.New("is not UTF-8 text: save the script as UTF-8, and store other data with put, or as base64 with -b")
