package properties

import (
	"strings"
	"testing"
	"unicode/utf16"
)

// utf16Text returns s in UTF-16, big-endian if big is true.
func utf16Text(s string, big bool) string {
	var b strings.Builder
	for _, u := range utf16.Encode([]rune(s)) {
		low, high := byte(u), byte(u>>8)
		if big {
			low, high = high, low
		}
		b.WriteByte(low)
		b.WriteByte(high)
	}
	return b.String()
}

func TestDecode_ReadsUTF8AndUTF16(t *testing.T) {
	const path = "dataDir=/srv/b\u00fcro\n"
	for _, c := range []struct {
		name, data, want string
		odd              map[int]EncodingIssue
		err              error
	}{
		{name: "UTF-8", data: path, want: path},
		{name: "with a mark", data: "\ufeff" + path, want: path},
		{name: "UTF-16, low bytes first", data: utf16Text("\ufeff"+path, false), want: path},
		{name: "UTF-16, high bytes first", data: utf16Text("\ufeff"+path, true), want: path},
		{name: "UTF-16 without a mark", data: utf16Text(path, false), want: path},
		{name: "UTF-16 without a mark, high bytes first", data: utf16Text(path, true), want: path},
		{name: "line ends", data: "a\r\nb\rc\n\x1a", want: "a\nb\nc\n"},
		{name: "ISO 8859-1", data: "#\ndataDir=/srv/b\xfcro", want: "#\ndataDir=/srv/b\u00fcro", odd: map[int]EncodingIssue{2: Latin1}},
		{name: "a stray byte in a comment", data: "# \xfc\n" + path, want: "# \u00fc\n" + path, odd: map[int]EncodingIssue{1: Latin1}},
		{name: "a stray byte in the same line", data: "dataDir=/srv/b\u00fcro\xff", want: "dataDir=/srv/b\u00fcro\ufffd",
			odd: map[int]EncodingIssue{1: InvalidEncoding}},
		{name: "Windows' own characters", data: "dataDir=/srv/\x80", want: "dataDir=/srv/\ufffd", odd: map[int]EncodingIssue{1: InvalidEncoding}},
		{name: "UTF-32", data: "\xff\xfe\x00\x001\x00\x00\x00", err: errUTF32},
		{name: "two encodings", data: "1\n" + utf16Text("2\n", false), err: errMixedEncoding},
		{name: "half a character", data: "\xff\xfe1\x00\n", err: errMixedEncoding},
		{name: "nothing"},
	} {
		got, err := Decode([]byte(c.data))
		if got.Content != c.want || err != c.err || len(got.encodingIssues) != len(c.odd) {
			t.Errorf("%s: got %q, %v, %v; want %q, %v, %v", c.name, got.Content, got.encodingIssues, err, c.want, c.odd, c.err)
		}
		for line, odd := range c.odd {
			if got.encodingIssues[line] != odd {
				t.Errorf("%s: encoding issues = %v, want %v", c.name, got.encodingIssues, c.odd)
			}
		}
	}
}
