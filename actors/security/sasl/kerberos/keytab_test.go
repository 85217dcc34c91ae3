package kerberos

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/security/sasl"
)

// TestKeyTab_TruncatedFileLeaksNoKeys truncates a keytab at every length, and checks that no error message contains a
// key.
func TestKeyTab_TruncatedFileLeaksNoKeys(t *testing.T) {
	path, keys := keyFile(t, service)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	conf := filepath.Join(t.TempDir(), "krb5.conf")
	if err := os.WriteFile(conf, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	refused := 0
	for size := range slices.Backward(whole) {
		if err := os.Truncate(path, int64(size)); err != nil {
			t.Fatal(err)
		}
		_, server := Open(path, service+"@"+realm, sasl.Names{})
		_, client := Credentials{Krb5ConfPath: conf, KeyTabPath: path, Principal: service}.Open()
		for _, err := range []error{server, client} {
			if err == nil {
				continue
			}
			refused++
			if text := err.Error(); strings.Contains(text, string(keys.Entries[0].Key.KeyValue)) || !strings.Contains(text, path) {
				t.Fatalf("keytab cut to %d of %d bytes: got error %q, want the path and no key", size, len(whole), text)
			}
		}
	}
	if refused < len(whole) {
		t.Errorf("got %d errors for %d truncated keytabs, want at least one each", refused, len(whole))
	}
}

func TestKeyTabPath_StripsFilePrefix(t *testing.T) {
	for option, want := range map[string]string{"/k": "/k", "file:/k": "/k", "FILE:/k": "/k", "/a:b": "/a:b", "file": "file"} {
		if got := KeyTabPath(option); got != want {
			t.Errorf("%s: %s, not %s", option, got, want)
		}
	}
}

// Opening a named pipe blocks until it has a writer, like any file on a hung mount.
func TestService_AuthenticatesWhileTheKeyTabHangs(t *testing.T) {
	path, _ := keyFile(t, service)
	s, err := Open(path, service+"@"+realm, sasl.Names{})
	if err = errors.Join(err, os.Remove(path), syscall.Mkfifo(path, 0o600)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := s.SelfTest(); err != nil {
			t.Errorf("with the loaded keys: %v", err)
		}
	}
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Remove(path)); err != nil { // ends the read
		t.Fatal(err)
	}
}
