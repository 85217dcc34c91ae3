//go:build integration

package daemon

import (
	"strings"
	"testing"
)

func TestParseService_HasAFailureOnlyIfTheStatusTextIsAnError(t *testing.T) {
	const unit = "ExecStart={ argv[]=/usr/bin/troupe server --config /etc/troupe/zoo.cfg }\nUser=troupe\nStatusText=a=b\n"
	for exit, want := range map[string]string{
		"ExecMainCode=1\nExecMainStatus=1":   "a=b",
		"ExecMainCode=1\nExecMainStatus=217": "could not run",
		"ExecMainCode=1\nExecMainStatus=0":   "",
		"ExecMainCode=1\nExecMainStatus=2":   "",
		"ExecMainCode=2\nExecMainStatus=1":   "",
	} {
		got, found := parseService(unit + exit)
		if !found || got.User != "troupe" || !strings.Contains(got.Failure, want) || want == "" && got.Failure != "" {
			t.Errorf("%q: got %+v, %t, want the failure %q", exit, got, found, want)
		}
	}
	if _, found := parseService("User=\nExecMainCode=0\n"); found {
		t.Error("a unit that does not exist was found")
	}
}

func TestService_KnowsWhatItsSandboxProtects(t *testing.T) {
	for _, c := range []struct{ unit, path, want string }{
		{unit: "ProtectSystem=yes", path: "/usr/local/troupe", want: "/usr"},
		{unit: "ProtectSystem=yes", path: "/usrdata/troupe"},
		{unit: "ProtectSystem=yes\nReadWritePaths=-/var/lib/troupe /usr/local/troupe", path: "/usr/local/troupe/data"},
		{unit: "ProtectSystem=strict\nReadWritePaths=-/var/lib/troupe", path: "/srv/troupe", want: "/"},
		{unit: "ProtectSystem=no\nProtectHome=no", path: "/usr/local/troupe"},
	} {
		if s, _ := parseService(c.unit); s.protecting(c.path) != c.want {
			t.Errorf("%q protects %s by %q, want %q", c.unit, c.path, s.protecting(c.path), c.want)
		}
	}
}
