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
	for _, c := range []struct{ name, data, want, wantErr string }{
		{name: "UTF-8", data: path, want: path},
		{name: "with a mark", data: "\ufeff" + path, want: path},
		{name: "UTF-16, low bytes first", data: utf16Text("\ufeff"+path, false), want: path},
		{name: "UTF-16, high bytes first", data: utf16Text("\ufeff"+path, true), want: path},
		{name: "line ends", data: "a\r\nb\rc\n\x1a", want: "a\nb\nc\n"},
		{name: "a comment in ISO 8859-1", data: "# \xfc\n" + path, want: "# \ufffd\n" + path},
		{name: "that after a mark", data: "\ufeff# \xfc\n" + path, want: "# \ufffd\n" + path},
		{name: "a value in ISO 8859-1", data: "#\ndataDir=/srv/b\xfcro", wantErr: "line 2 is not valid UTF-8"},
		{name: "a continued value", data: "a=b\\\n\xfc", wantErr: "line 1 is not valid UTF-8"},
		{name: "half a character", data: utf16Text("\ufeffa=1\n", false) + "b", wantErr: "line 2 is not valid UTF-8"},
		{name: "UTF-16 without a mark", data: utf16Text(path, false), wantErr: "line 1 has a NUL"},
		{name: "UTF-32", data: "\xff\xfe\x00\x001\x00\x00\x00", wantErr: "line 1 has a NUL"},
		{name: "two encodings", data: "1\n" + utf16Text("2\n", false), wantErr: "line 2 has a NUL"},
		{name: "nothing"},
	} {
		got, err := Decode([]byte(c.data))
		if err == nil {
			err = CheckText(Parse(got))
		}
		if c.wantErr == "" && (err != nil || got.Content != c.want) {
			t.Errorf("%s: got %q, %v; want %q", c.name, got.Content, err, c.want)
		}
		if c.wantErr != "" && (err == nil || !strings.HasPrefix(err.Error(), c.wantErr)) {
			t.Errorf("%s: got the error %v, want %q", c.name, err, c.wantErr)
		}
	}
}
