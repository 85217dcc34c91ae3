package subtree

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// FuzzJSON_StringsMeanTheSameAsToAJSONParser writes each string as Go does, as Python does, and with PHP's escaped slashes.
func FuzzJSON_StringsMeanTheSameAsToAJSONParser(f *testing.F) {
	for _, data := range []string{"ok 😀", `\ud83d\ude00`, `\😀\`, `a/b\/`, "\x7f\u0085\u2028\uffff\ufeff", "백업\n\t\x00\""} {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data string) {
		if !utf8.ValidString(data) {
			return
		}
		plain := string(must(json.Marshal(data)))
		var ascii strings.Builder
		for _, unit := range utf16.Encode([]rune(plain)) {
			if unit < utf8.RuneSelf {
				ascii.WriteByte(byte(unit))
			} else {
				fmt.Fprintf(&ascii, `\u%04x`, unit)
			}
		}
		for _, written := range []string{plain, ascii.String(), strings.ReplaceAll(plain, "/", `\/`)} {
			got, err := parse([]byte(`{"\/a": {"acl": "world:anyone:r",` + "\n\t" + `"data": ` + written + "}}\n"))
			if err != nil || got[0].Path != "/a" || string(got[0].Data) != data {
				t.Errorf("%s: got %+v, %v; want the data %q", written, got, err, data)
			}
		}
	})
}

func TestParseExport_KeepsEscapesThatAreNotJSONs(t *testing.T) {
	got, err := parse([]byte("/a:\n  acl: world:anyone:r\n  data: '\\ud83d\\ude00'\n"))
	if err != nil || string(got[0].Data) != `\ud83d\ude00` {
		t.Errorf("got %+v, %v; want the escapes as text", got, err)
	}
	if got, err := parse([]byte(`{"/a": {"acl": "world:anyone:r", "data": "\ud83d"}}`)); err == nil {
		t.Errorf("half a character: got %+v, want an error", got)
	}
}
