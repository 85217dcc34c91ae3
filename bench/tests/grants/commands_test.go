//go:build integration

package grants_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// startTeams starts a server on which app has a subtree below a closed ancestor, and may read another.
func startTeams(t *testing.T, more ...string) *site {
	s := newFiles(t, "/teams/app rw sasl:app", "/shared r sasl:app").start(more...)
	create(t, s.super, "/teams", "/teams/app", "/shared", "/shared/x", "/billing")
	s.closeAncestors("/", "/teams")
	return s
}

const ownGrants = "; your grants: /shared (r), /teams/app (rw)"

func TestCommands_SayThatAGrantIsMissing(t *testing.T) {
	t.Parallel()
	s := startTeams(t)
	for command, refused := range map[string]string{
		"cli ls /":                             "read /",
		"cli ls -R /teams":                     "read /teams",
		"cli get /missing":                     "read /missing",
		"cli stat /billing":                    "read /billing",
		"cli du /":                             "read /",
		"cli find /billing":                    "read /billing",
		"cli watch /billing":                   "read /billing",
		"cli create /billing/x":                "write /billing/x",
		"cli create -p /billing/x/y":           "write /billing/x/y",
		"cli create -s /teams/app":             "write /teams",
		"cli put /shared/x new":                "write /shared/x",
		"cli set /teams x":                     "write /teams",
		"cli delete /shared/x":                 "write /shared/x",
		"cli deleteall /shared":                "write /shared",
		"cli deleteall /billing":               "write /billing",
		"cli setAcl -R /shared sasl:app:cdrwa": "write /shared",
		"cli listquota /billing":               "read /zookeeper/quota/billing",
		"cli setquota -N 1 /teams/app":         "write /zookeeper/quota/teams/app",
		"cli reconfig -remove 1":               "write /zookeeper/config",
		"lock /shared/lock -- true":            "write /shared/lock",
		"register /billing/s --data x -- true": "write /billing/s",
		"locks /billing":                       "read /billing",
		"mirror --once /billing file":          "read /billing",
		"export --path /":                      "read /",
	} {
		words := strings.Fields(command)
		out, err := s.as("app", words[0], words[1:]...)
		if want := "no grant lets you " + refused + ownGrants; err == nil || !strings.Contains(out, want) || strings.Contains(out, "an ACL") {
			t.Errorf("%s: got %q, error %v; want a failure with %q, and no ACL blamed", command, out, err, want)
		}
	}
	out, _ := troupe(t, "cli", "--server", s.Addr+"/teams", "--auth", "sasl:app:"+password, "get", "/other")
	wantText(t, "with a chroot", out, "no grant lets you read /teams/other")
	out, _ = troupe(t, "cli", "--server", s.Addr, "ls", "/")
	wantText(t, "an anonymous client", out, "you have no grants")
}

func TestCommands_WorkUnderAGrantAndStillBlameAnACL(t *testing.T) {
	t.Parallel()
	s := startTeams(t)
	_, err := s.super.Create(t.Context(), "/teams/app/closed", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "billing"}}}, wire.ModePersistent)
	require.NoError(t, err)
	for command, wantSuccess := range map[string]bool{
		"cli create -p /teams/app/a/b":           true,
		"cli put /teams/app/c/d x":               true,
		"cli config":                             true,
		"lock /teams/app/locks/l -- true":        true,
		"register /teams/app/s --data x -- true": true,
		"mirror --once /shared/x file":           true,
		"export --path /shared":                  true,
		"cli get /teams/app/closed":              false,
		"cli create /teams":                      false,
		"lock /teams/app/closed/lock -- true":    false,
	} {
		words := strings.Fields(command)
		if out, err := s.as("app", words[0], words[1:]...); (err == nil) != wantSuccess || strings.Contains(out, "no grant") {
			t.Errorf("%s: got %q, error %v; want success %v, and no grant blamed", command, out, err, wantSuccess)
		}
	}
}

func TestImport_FailsOutsideTheGrantsBeforeItWrites(t *testing.T) {
	t.Parallel()
	s := startTeams(t)
	file := s.path("export")
	if out, err := s.as("super", "export", "--path", "/shared", "--to", file); err != nil {
		t.Fatalf("export: %v: %s", err, out)
	}
	for root, want := range map[string]string{
		"/billing":    "no grant lets you read /billing",
		"/missing/a":  "no grant lets you read /missing",
		"/teams":      "no grant lets you read /teams",
		"/shared/new": "no grant lets you write /shared/new" + ownGrants + ". Nothing was written",
	} {
		if out, err := s.as("app", "import", file, "--as", root); err == nil || !strings.Contains(out, want) {
			t.Errorf("import as %s: got %q, error %v; want a failure with %q", root, out, err, want)
		}
	}

	text, err := os.ReadFile(file)
	require.NoError(t, err)
	s.write("invalid", strings.ReplaceAll(string(text), "world:anyone", "x509:CN=a"))
	out, _ := s.as("app", "import", s.path("invalid"), "--as", "/teams/app/copy")
	wantText(t, "an ACL that the server rejects", out, "InvalidACL", "Nothing was written")

	if out, err := s.as("app", "import", file, "--as", "/teams/app/copy"); err != nil {
		t.Errorf("import within the grant: %v: %s", err, out)
	}
	if data, _, err := s.super.Get(t.Context(), "/teams/app/copy/x", false); err != nil || string(data) != "/shared/x" {
		t.Errorf("the copy has %q, error %v; want /shared/x", data, err)
	}
}

func TestTrace_SaysThatAGrantIsMissing(t *testing.T) {
	t.Parallel()
	s := startTeams(t)
	printed, err := os.Create(s.path("trace"))
	require.NoError(t, err)
	defer printed.Close()
	trace := exec.CommandContext(t.Context(), servertest.TroupeBinary(t), "trace", configOf(s.Server), "--errors")
	trace.Stdout, trace.Stderr = printed, printed
	require.NoError(t, trace.Start())
	t.Cleanup(func() { _ = trace.Wait() }) // the test's context has killed it
	app := s.dial("app")
	require.NoError(t, app.AddWatch(t.Context(), "/", wire.WatchPersistentRecursive))
	for want, cause := range map[string]func(){
		"no grant lets sasl:app read /billing\n": func() { _ = send(t, app, &wire.GetData{Path: "/billing"}) },
		"no grant lets sasl:app read /teams\n": func() {
			_, _ = app.MultiRead(t.Context(), &wire.GetData{Path: "/shared"}, &wire.GetChildren{Path: "/teams"})
		},
		"no grant lets sasl:app write /shared\n":           func() { _ = send(t, app, &wire.SetData{Path: "/shared", Version: -1}) },
		"delete; no grant lets sasl:app write /shared/x\n": func() { _, _ = app.Multi(t.Context(), &wire.Delete{Path: "/shared/x", Version: -1}) },
		"is not sent; no grant lets sasl:app read":         func() { _ = send(t, s.super, &wire.SetData{Path: "/billing", Version: -1}) },
	} {
		wait.Until(t, "the trace says "+want, func() bool {
			cause()
			text, err := os.ReadFile(printed.Name())
			require.NoError(t, err)
			if strings.Contains(string(text), "ACL") {
				t.Fatalf("the trace blames an ACL:\n%s", text)
			}
			return strings.Contains(string(text), want)
		})
	}
}

func TestSetQuota_SaysIfAHardLimitIsNotEnforced(t *testing.T) {
	t.Parallel()
	const warning = "enforceQuota=true"
	lax, strict := startTeams(t), startTeams(t, "enforceQuota=true")
	for _, c := range []struct {
		server *site
		flag   string
		warns  bool
	}{{server: lax, flag: "-N", warns: true}, {server: lax, flag: "-B", warns: true}, {server: lax, flag: "-n"}, {server: strict, flag: "-N"}} {
		if out, err := c.server.as("super", "cli", "setquota", c.flag, "50", "/teams/app"); err != nil || strings.Contains(out, warning) != c.warns {
			t.Errorf("setquota %s: got %q, error %v; want success, and a warning: %v", c.flag, out, err, c.warns)
		}
	}
	out, _ := strict.as("app", "cli", "listquota", "/teams/app")
	wantText(t, "the team's own quota", out, "countHardLimit=50")
	for app, i := strict.dial("app"), 1; i <= 50; i++ { // its root is the first znode
		if _, err := app.Create(t.Context(), "/teams/app/", nil, wire.OpenACL, wire.ModePersistentSequential); (err != nil) != (i == 50) {
			t.Fatalf("child %d: got the error %v, want one only beyond the quota", i, err)
		}
	}
}
