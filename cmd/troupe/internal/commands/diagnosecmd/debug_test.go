//go:build integration

package diagnosecmd

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func gunzip(t *testing.T, data []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// readBundle returns the files of a support bundle, with profiles decompressed.
func readBundle(t *testing.T, path string) map[string][]byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string][]byte)
	for archive := tar.NewReader(bytes.NewReader(gunzip(t, data))); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		content, failed := io.ReadAll(archive)
		if err != nil || failed != nil {
			t.Fatal(err, failed)
		}
		_, name, _ := strings.Cut(h.Name, "/")
		files[name] = content
		if strings.HasSuffix(name, ".pprof") {
			files[name] = gunzip(t, content)
		}
	}
}

func TestDebug_BundleHasAllServersAndNoSecretOrData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const data, quorumSecret, wrongPassword, storePassword, token = "znode-data-canary", "quorum-secret-canary", "mistyped-canary", "store-password-canary", "token-canary-12345678"
	dir, ca := t.TempDir(), certtest.NewCA(t, "ca")
	server := ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1"))
	certtest.Write(t, dir, map[string][]byte{"server.pem": server.PEM(t), "ca.pem": ca.CertificatePEM()})
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Args: []string{"--log-level", "trace"},
		Env: []string{"SERVER_JVMFLAGS=-Dzookeeper.ssl.trustStore.password=" + storePassword},
		Config: cmdtest.JaasLines(t, "admin.enableServer=false", "quorumSecret="+quorumSecret, cmdtest.SuperDigest, "# quorumSecret="+quorumSecret, "vendor.apiToken="+token,
			"request.warningthresholdms=1", "client.portUnification=true", "ssl.keyStore.location="+filepath.Join(dir, "server.pem"),
			"ssl.keyStore.password="+storePassword, "ssl.trustStore.location="+filepath.Join(dir, "ca.pem"))})
	for _, s := range e.Servers {
		cmdtest.AppendConfig(t, s, "admin.enableServer=true", "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t))
		cmdtest.Restart(t, s)
	}
	for i, s := range e.Servers {
		cmdtest.Expect(t, 0, "Created", "cli", "--server", s.Addr, "--auth", "sasl:bob:bobsecret", "create", fmt.Sprint("/n", i), data, "sasl:bob:cdrwa")
		cmdtest.Expect(t, 1, "version", "cli", "--server", s.Addr, "--auth", "digest:super:test", "set", "-v", "7", fmt.Sprint("/n", i), data)
	}
	cmdtest.Expect(t, 1, "", "cli", "--server", e.Servers[0].Addr, "--auth", "sasl:bob:"+wrongPassword, "ls", "/")

	anonymous := filepath.Join(dir, "anonymous.tar.gz")
	cmdtest.Expect(t, 0, "server-2/log and profiles", "debug", "--server", e.Addrs(), "--auth", "digest:eve:x", "--to", anonymous, "--cpu-profile", "0")
	if files := readBundle(t, anonymous); files["server-2/metrics.txt"] == nil || files["server-2/recent.log"] != nil || files["server-2/heap.pprof"] != nil {
		t.Errorf("as an unknown user: errors %s; want metrics, but no log and no profile", files["errors.txt"])
	}

	to := filepath.Join(dir, "bundle.tar.gz")
	cmdtest.Expect(t, 0, "files", "debug", cmdtest.ConfigOf(e.Servers[0]), "--to", to, "--cpu-profile", "1s", "--auth", "digest:super:test")
	files := readBundle(t, to)
	for id := 1; id <= 3; id++ {
		for name, want := range map[string]string{"zoo.cfg": "quorumSecret", "health.json": "members", "metrics.txt": "znode_count",
			"recent.log":     "client authenticated by SASL",
			"goroutines.txt": "goroutine profile", "heap.pprof": "inuse_space", "cpu.pprof": "nanoseconds"} {
			name = fmt.Sprintf("server-%d/%s", id, name)
			if !bytes.Contains(files[name], []byte(want)) {
				t.Errorf("%s lacks %q; errors: %s", name, want, files["errors.txt"])
			}
		}
	}
	_, superHash, _ := strings.Cut(cmdtest.SuperDigest, "super:")
	keyLine := strings.Split(string(server.KeyPEM(t)), "\n")[2]
	for _, secret := range []string{data, quorumSecret, wrongPassword, storePassword, token, "bobsecret", "adminsecret", "super:test", superHash, keyLine} {
		for _, form := range []string{secret, hex.EncodeToString([]byte(secret)), base64.RawStdEncoding.EncodeToString([]byte(secret))} {
			for name, content := range files {
				if bytes.Contains(content, []byte(form)) {
					t.Errorf("%s contains %q, as %q", name, secret, form)
				}
			}
		}
	}

	if err := errors.Join(e.Servers[1].Kill(), e.Servers[2].Kill()); err != nil {
		t.Fatal(err)
	}
	outage := filepath.Join(dir, "outage.tar.gz")
	cmdtest.Expect(t, 0, "warning: server-2/", "debug", cmdtest.ConfigOf(e.Servers[0]), "--to", outage, "--cpu-profile", "0")
	if files := readBundle(t, outage); files["server-1/recent.log"] == nil {
		t.Errorf("during an outage: errors %s; want the log of server 1", files["errors.txt"])
	}
	cmdtest.Expect(t, 1, "exists", "debug", cmdtest.ConfigOf(e.Servers[0]), "--to", outage)
}

func TestLogLevel_ChangesAtRunTime(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port, cmdtest.RootACLDecides)
	cmdtest.Expect(t, 0, "info\n", "log-level", cmdtest.ConfigOf(s))
	cmdtest.Expect(t, 2, "want trace, debug", "log-level", cmdtest.ConfigOf(s), "--set", "loud")
	cmdtest.Expect(t, 0, "debug until", "log-level", "--server", s.Addr, "--set", "debug", "--for", "1h")
	cmdtest.LogsAfter(t, s, `"level":"debug"`, func() { cmdtest.Expect(t, 0, "zookeeper", "cli", "--server", s.Addr, "ls", "/") })

	admin, err := new(remote.Identity).AdminClientAt("127.0.0.1:" + strings.TrimPrefix(port, "admin.serverPort="))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	wantStatus := func(path string, want int) {
		t.Helper()
		if got, body, err := admin.GetUnauthenticated(wait.WithTimeout(t, cmdtest.Timeout), path); got != want {
			t.Errorf("%s = %d %.200s (%v), want %d", path, got, body, err, want)
		}
	}
	wantStatus("/debug/pprof/heap", 200)
	wantStatus("/debug/pprof/cmdline", 404)
	wantStatus("/debug/pprof/profile?seconds=9999", 400)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "setAcl", "/", "world:anyone:r")
	wantStatus("/debug/pprof/heap", 401)
	wantStatus("/debug/log", 401)
	cmdtest.Expect(t, 1, "Not authorized", "log-level", "--server", s.Addr, "--auth", "digest:eve:x", "--set", "info")
	cmdtest.Expect(t, 0, "warn\n", "log-level", cmdtest.ConfigOf(s), "--set", "warn")
}
