package tlsstore

import (
	"bytes"
	"testing"

	"troupe/actors/security/certtest"
)

func TestCheckPEM_RefusesTruncatedBlocks(t *testing.T) {
	first := certtest.NewCA(t, "first").CertificatePEM()
	whole := append(bytes.Clone(first), certtest.NewCA(t, "second").CertificatePEM()...)
	for n := len(first); n <= len(whole); n++ {
		complete := n == len(first) || n >= len(whole)-1 // a block is complete even without its final newline
		if err := checkPEM(whole[:n]); (err == nil) != complete {
			t.Errorf("cut after %d of %d bytes: error = %v, want complete = %t", n, len(whole), err, complete)
		}
	}
	if err := checkPEM(append([]byte("# -----BEGIN is how a block starts\nsubject=first\n"), append(whole, "# the end\n"...)...)); err != nil {
		t.Errorf("with comments: error = %v, want none", err)
	}
}
