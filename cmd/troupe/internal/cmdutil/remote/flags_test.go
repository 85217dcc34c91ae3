package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/security/certtest"
)

func TestReload_RereadsFilesAndKeepsOtherPasswords(t *testing.T) {
	const before, after = "digest:super:before", "digest:super:after"
	pipe, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	if _, err := w.WriteString(before); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot fill the pipe:", err)
	}
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	rotate := func(auth string) *certtest.Identity {
		user := ca.Issue(t, certtest.NamedTemplate("user"))
		certtest.Write(t, dir, map[string][]byte{"user.pem": user.PEM(t), "auth": []byte(auth)})
		return user
	}
	for name, c := range map[string]struct {
		auth AuthFlags
		want string
	}{
		"flag": {AuthFlags{Credentials: []string{before}}, before},
		"pipe": {AuthFlags{file: fmt.Sprint("/dev/fd/", pipe.Fd())}, before},
		"file": {AuthFlags{file: filepath.Join(dir, "auth")}, after},
	} {
		rotate(before)
		f := Flags{AuthFlags: c.auth, cert: filepath.Join(dir, "user.pem")}
		id, err := f.Resolve(io.Discard)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		renewed := rotate(after)
		id, err = f.Reload(id)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !slices.Equal(id.Auth, []string{c.want}) {
			t.Errorf("%s: credentials = %q, want %q", name, id.Auth, c.want)
		}
		if !bytes.Equal(id.TLS("host").Certificates[0].Certificate[0], renewed.Certificate.Raw) {
			t.Errorf("%s: got the old certificate, want the renewed one", name)
		}
	}
}
