package properties

import (
	"bufio"
	"encoding/json"
	"os"
	"reflect"
	"testing"
)

// TestProperties_MatchJavaParser compares with java.util.Properties of Java 17, whose results are in
// testdata/properties.jsonl. A "want" of null stands for an IllegalArgumentException.
func TestProperties_MatchJavaParser(t *testing.T) {
	path := "testdata/properties.jsonl"
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	n := 0
	for ; lines.Scan(); n++ {
		var c struct {
			Text string
			Want map[string]string
		}
		if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, p := range split(c.Text) {
			if p.HasBadEscape {
				got = nil
				break
			}
			got[p.Key] = p.Value
		}
		if !reflect.DeepEqual(got, c.Want) {
			t.Errorf("%q: got %q, want %q", c.Text, got, c.Want)
		}
	}
	if err := lines.Err(); err != nil || n < 250 {
		t.Fatalf("read %d cases, error %v; want at least 250", n, err)
	}
}

func TestProperties_KeepLineNumbers(t *testing.T) {
	text := "\n# a\ra=1\r\n\r\n  b=2\\\n  3\nc=4"
	want := []Property{
		{Key: "a", Value: "1", Line: 3, lastLine: 3},
		{Key: "b", Value: "23", Line: 5, lastLine: 6},
		{Key: "c", Value: "4", Line: 7, lastLine: 7},
	}
	if got := split(text); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
