//go:build integration

package backupcmd

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// printedCommand returns the arguments of the last command that an output suggests. None of them may need quotes.
func printedCommand(t *testing.T, args ...string) []string {
	t.Helper()
	status, out, errs := cmdtest.Run(t, args...)
	found := regexp.MustCompile(`(?m)^  troupe (.*)\n\z`).FindStringSubmatch(out)
	if status != 0 || found == nil || strings.Contains(errs, "margin") {
		t.Fatalf("troupe %q: status %d, %s%s; want a command at the end", args, status, out, errs)
	}
	return strings.Fields(found[1])
}

func exported(t *testing.T, args ...string) string {
	t.Helper()
	status, out, errs := cmdtest.Run(t, append([]string{"export"}, args...)...)
	if status != 0 {
		t.Fatalf("export %q: status %d, stderr %s; want status 0", args, status, errs)
	}
	return out
}

func withoutCounters(text string) string {
	return regexp.MustCompile(`(?m)^  sequence: .*\n`).ReplaceAllString(text, "")
}

// The znodes are deleted after the last backup. So their last state and their highest counters are only in the server's
// WAL, which the restore must read.
func TestRestoreSubtree_CommandSuggestedByLogUndoesDeletion(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.JaasLines(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "extendedTypesEnabled=true", cmdtest.SuperDigest)...)
	cfg, dir, ctx, c := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup"), wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	const super = "--auth=digest:super:test"
	cmdtest.Expect(t, 0, "Applied: 5 created", "import", cmdtest.SampleExport, cfg, super)
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", dir)
	_, err := c.Set(ctx, "/app/config", []byte("edited"), 4)
	item, failed := c.Create(ctx, "/app/config/item-", nil, wire.OpenACL, wire.ModePersistentSequential)
	if err := errors.Join(err, failed, c.Delete(ctx, item, -1)); err != nil {
		t.Fatal(err)
	}
	before := exported(t, cfg, "--path", "/app", super)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, super, "deleteall", "/app")
	cmdtest.Expect(t, 0, `old: "timeout=30s\n`, "log", "/app/config", cfg, "--values")
	undo := printedCommand(t, "log", "/app", cfg)
	undo[3] = dir // instead of the server's own log
	apply := printedCommand(t, append(undo, super)...)
	if strings.Contains(strings.Join(apply, " "), "super:test") {
		t.Errorf("the suggested command contains the password: %q", apply)
	}
	if _, err := c.Exists(ctx, "/app", false); !errors.Is(err, wire.NoNode) {
		t.Fatalf("after the plan: got %v, want NoNode", err)
	}
	apply = strings.Fields(strings.Replace(strings.Join(apply, " "), "digest:super", "digest:super:test", 1))
	cmdtest.Expect(t, 0, "Applied: 5 created", apply...)
	if got := exported(t, cfg, "--path", "/app", super); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
	if _, stat, err := c.Get(ctx, "/app/config", false); err != nil || stat.Version != 6 {
		t.Errorf("version = %d, %v, want 6: above all earlier ones", stat.Version, err)
	}
	if next, err := c.Create(ctx, "/app/config/item-", nil, wire.OpenACL, wire.ModePersistentSequential); err != nil || next <= item {
		t.Errorf("next sequential name = %s, %v, want one after %s", next, err, item)
	}
	cmdtest.Expect(t, 0, "There is nothing to write", apply...)

	// Changes made between printing the plan and applying it are preserved: data writes, ACL changes and deletes.
	for _, path := range []string{"/app/config", "/app/key"} {
		cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, super, "set", path, "before the plan")
	}
	apply = printedCommand(t, "restore", cfg, "--from", dir, "--path", "/app", "--overwrite", "--auth-file", cmdtest.WriteConfig(t, "digest:super:test"))
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, super, "setAcl", "/app/key", "world:anyone:r")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, super, "delete", "/app/token")
	cmdtest.Expect(t, 1, "Applied: 0 created, 1 overwritten, 2 conflicts", apply...)
	cmdtest.Expect(t, 0, "before the plan", "export", cfg, "--path", "/app/key")

	cmdtest.Expect(t, 0, "Applied: 6 created", "restore", cfg, "--from", dir, "--path", "/app", "--as", "/old/app", "--apply", super)
	cmdtest.Expect(t, 0, "margin of 1,000,000", "restore", "--server", s.Addr, "--from", dir, "--path", "/app", super)
	cmdtest.Expect(t, 1, "did not exist at zxid", "restore", cfg, "--from", dir, "--path", "/never")
	cmdtest.Expect(t, 2, "is reserved for the server", "restore", cfg, "--from", dir, "--path", "/zookeeper/quota")
	cmdtest.Expect(t, 2, "--apply needs --path", "restore", cfg, "--from", dir, "--apply")
	cmdtest.Expect(t, 2, "--path is", "restore", cfg, "--from", dir, "--path", "")
	cmdtest.Expect(t, 0, "The znodes match the digest", "restore", cfg, "--from", dir, "--dry-run")
	cmdtest.Expect(t, 0, "transactions were added", "backup", cfg, "--to", dir)
	cmdtest.Expect(t, 0, "2 recorded digests match", "backup", "verify", dir)
}

func TestImport_WritesNothingForInvalidFileOrDryRun(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "extendedTypesEnabled=false")
	good := []string{"/a:", "  acl: world:anyone:cdrwa", "  data: one"}
	cmdtest.Expect(t, 1, "line 5: unknown permission", "import", cmdtest.WriteConfig(t, append(good, "/b:", "  acl: world:anyone:all")...), "--server", s.Addr)
	cmdtest.Expect(t, 1, "line 4: the server would refuse /b: InvalidACL", "import", cmdtest.WriteConfig(t, append(good, "/b:", "  acl: kerberos:joe:r")...), "--server", s.Addr)
	cmdtest.Expect(t, 1, "need extendedTypesEnabled", "import", cmdtest.WriteConfig(t, append(good, "/b:", good[1], "  kind: ttl", "  ttl: 1h")...), "--server", s.Addr)
	cmdtest.Expect(t, 1, "exceed the server's jute.maxbuffer", "import",
		cmdtest.WriteConfig(t, append(good, "/b:", good[1], "  data: "+strings.Repeat("x", 1<<20))...), "--server", s.Addr)
	cmdtest.Expect(t, 0, "1 to create", "import", cmdtest.WriteConfig(t, good...), "--server", s.Addr, "--dry-run")
	cmdtest.Expect(t, 1, "NoNode", "export", "--path", "/a", "--server", s.Addr)
	cmdtest.Expect(t, 0, "Applied: 1 created", "import", cmdtest.WriteConfig(t, good...), "--server", s.Addr)
	good[2] = "  data: two"
	cmdtest.Expect(t, 1, "1 znodes differ from the file, and were kept", "import", cmdtest.WriteConfig(t, good...), "--server", s.Addr)
	cmdtest.Expect(t, 0, "0 created, 1 overwritten", "import", cmdtest.WriteConfig(t, good...), "--server", s.Addr, "--overwrite")
	cmdtest.Expect(t, 0, "/:\n  acl: world:anyone:cdrwa\n  data: two\n", "export", "--path", "/", "--server", s.Addr+"/a")
}

func TestImport_CopiesToAndFromApacheZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.RequireDependency(t, servers.CheckInstalled(servers.Apache))
	t.Parallel()
	apache, err := servers.Start(wait.WithTimeout(t, cmdtest.Timeout),
		servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), Config: []string{cmdtest.SuperDigest, "extendedTypesEnabled=true"}})
	if err != nil {
		t.Fatal(err)
	}
	defer apache.Kill()
	sample, err := os.ReadFile(cmdtest.SampleExport)
	if err != nil {
		t.Fatal(err)
	}
	const super = "--auth=digest:super:test"
	text := strings.Replace(string(sample), "sasl:app", "world:anyone", 1)
	cmdtest.Expect(t, 0, "cannot set sequence counters", "import", cmdtest.WriteConfig(t, text), "--server", apache.Addr) // an imported znode's ACL excludes this user
	cmdtest.Expect(t, 0, "2 overwritten", "import",
		cmdtest.WriteConfig(t, strings.NewReplacer("retries=5", "retries=6", "ip:10.0.0.0/8", "ip:10.0.0.0/16").Replace(text)), "--server", apache.Addr, "--overwrite", super)
	queue := cmdtest.WriteConfig(t, "/q: {acl: 'world:anyone:cdrwa', sequence: 10}", "/q/n-0000000003: {acl: 'world:anyone:cdrwa'}")
	cmdtest.Expect(t, 1, "fail with NodeExists", "import", queue, "--server", apache.Addr)
	cmdtest.Expect(t, 0, "Applied: 2 created", "import", queue, "--server", apache.Addr, "--ignore-sequence-counters")
	want, s := exported(t, "--server", apache.Addr, "--path", "/app", super), cmdtest.Foreground(t, cmdtest.SuperDigest)
	cmdtest.Expect(t, 0, "Applied: 5 created", "import", cmdtest.WriteConfig(t, want), "--server", s.Addr, super)
	if got := exported(t, "--server", s.Addr, "--path", "/app", super); got != want ||
		!strings.Contains(got, "    - world:anyone:r\n  data:") || !strings.Contains(got, "/16") {
		t.Errorf("copied:\n%s\nwant:\n%s", got, want)
	}
}

// The commands get no credentials from the user, so they must use those in the zoo.cfg, even while that zoo.cfg's
// server is down.
func TestBackup_WorksWithTLSAndRequiredSASL(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	ca, certs := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, certs, map[string][]byte{"ca.pem": ca.CertificatePEM(), "server.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t)})
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t), Config: cmdtest.JaasLines(t, "sessionRequireClientSASLAuth=true", "superUser=super",
		"client.portUnification=true", "ssl.clientAuth=want", "ssl.keyStore.location="+certs+"/server.pem", "ssl.trustStore.location="+certs+"/ca.pem")})
	useSeparateAddresses(t, e)
	cfg, dir := cmdtest.ConfigOf(e.Servers[0]), filepath.Join(t.TempDir(), "backup")
	secure := []string{"--server", e.Addrs(), "--tls-ca", certs + "/ca.pem", "--auth", "sasl:bob:bobsecret"}
	cmdtest.Expect(t, 0, "Applied: 2 created", append([]string{"import", cmdtest.WriteConfig(t, "/app/secret:", "  acl: sasl:bob:cdrwa")}, secure...)...)
	if err := e.Servers[0].Kill(); err != nil {
		t.Fatal(err)
	}
	wait.NoError(t, func() error {
		if status, out, errs := cmdtest.Run(t, "backup", cfg, "--to", dir); status != 0 || errs != "" {
			return errors.New(out + errs)
		}
		return nil
	})
	cmdtest.Expect(t, 0, "", append(append([]string{"cli"}, secure...), "deleteall", "/app")...)
	cmdtest.Expect(t, 0, "transactions were added", "backup", cfg, "--to", dir)
	undo := printedCommand(t, "log", "/app", "--data", dir)
	undo = append(undo, cfg) // a backup does not say which server to restore to
	cmdtest.Expect(t, 0, "Applied: 2 created", printedCommand(t, undo...)...)
	cmdtest.Expect(t, 0, "/app/secret:\n  acl: sasl:bob:cdrwa\n", append([]string{"export", "--path", "/app"}, secure...)...)
}

func TestBackup_WorksAsUnprivilegedUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can start a program as somebody else")
	}
	t.Parallel()
	const nobody = 65534
	dir := t.TempDir()
	program, err := os.ReadFile(cmdtest.Binary(t))
	_, port, _ := strings.Cut(cmdtest.AdminPort(t), "=")
	cfg := fmt.Sprintf("dataDir=data\nclientPort=%s\nclientPortAddress=127.0.0.1\n%s\nadmin.serverAddress=127.0.0.1\n"+
		"enforce.auth.enabled=true\nenforce.auth.schemes=digest\n", port, cmdtest.AdminPort(t))
	if err := errors.Join(err, os.Chmod(filepath.Dir(dir), 0o755), os.Chown(dir, nobody, nobody),
		os.WriteFile(dir+"/troupe", program, 0o755), os.WriteFile(dir+"/zoo.cfg", []byte(cfg), 0o644)); err != nil {
		t.Fatal(err)
	}
	as := func(args ...string) *exec.Cmd {
		cmd := exec.Command(dir+"/troupe", args...)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		return cmd
	}
	var server *exec.Cmd
	wait.NoError(t, func() error { // retry ETXTBSY: another test's fork may have the copied binary open
		server = as("server", "zoo.cfg")
		return server.Start()
	})
	defer func() { _ = errors.Join(server.Process.Kill(), server.Wait()) }()
	wait.NoError(t, func() error {
		if out, err := as("backup", "zoo.cfg", "--to", "backup").CombinedOutput(); err != nil {
			return errors.New(string(out))
		}
		return nil
	})
}
