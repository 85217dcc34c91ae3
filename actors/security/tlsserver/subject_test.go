package tlsserver

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"strings"
	"testing"
)

// TestSubject_MatchesJava compares subjects with those that Java 17's X500Principal.getName returns. In the test data,
// each expected subject precedes its certificate.
func TestSubject_MatchesJava(t *testing.T) {
	data, err := os.ReadFile("testdata/subjects.pem")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for part := range strings.SplitSeq(string(data), "# ") {
		want, rest, _ := strings.Cut(part, "\n-----BEGIN")
		if rest == "" {
			continue
		}
		block, _ := pem.Decode([]byte("-----BEGIN" + rest))
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		if got := FormatSubject(c); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		n++
	}
	if n < 12 {
		t.Errorf("only %d certificates were compared, want at least 12", n)
	}
}
