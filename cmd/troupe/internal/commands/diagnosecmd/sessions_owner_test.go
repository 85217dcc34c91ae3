//go:build integration

package diagnosecmd

import (
	"errors"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

func TestOwnerOf_ShowsTheSessionOfAKilledClient(t *testing.T) {
	t.Parallel()
	s := cmdtest.StartWithAdminPort(t)
	options := cmdtest.OptionsOf(s.Addr)
	options.SessionTimeout = 40 * time.Second
	broker := cmdtest.Dial(t, options)
	cmdtest.Create(t, broker, "/id", wire.ModeEphemeral)
	broker.Abandon()
	var out, errs string
	wait.Until(t, "the session is disconnected", func() bool {
		_, out, errs = cmdtest.Run(t, "sessions", cmdtest.ConfigOf(s), "--owner-of", "/id")
		return strings.Contains(out, "disconnected")
	})
	want := regexp.MustCompile(broker.SessionID().String() + ` +- +disconnected +- +- +- +- +1 +40s\n`)
	if !want.MatchString(out) || !strings.Contains(errs, "expires 40s after") {
		t.Errorf("got %s%s; want dashes, one ephemeral and 40s", out, errs)
	}
	row := cmdtest.CommandJSON[sessionsResult](t, 0, "sessions", cmdtest.ConfigOf(s), "--owner-of", "/id").Sessions[0]
	if row.Ephemerals != 1 || row.TimeoutMillis != 40_000 || !slices.Contains(row.Unknown, "server") || slices.Contains(row.Unknown, "ephemerals") {
		t.Errorf("the JSON has %+v, want one ephemeral, 40000 ms and an unknown server", row)
	}

	resumed, err := net.Dial("tcp", s.Addr)
	require.NoError(t, err)
	defer resumed.Close()
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Session: broker.SessionID(), Password: broker.Password(), Timeout: 40_000})
	_, err = resumed.Write(e.Bytes())
	require.NoError(t, err)
	_, err = resumed.Read(make([]byte, 1))
	require.NoError(t, err)
	row = cmdtest.CommandJSON[sessionsResult](t, 0, "sessions", cmdtest.ConfigOf(s), "--owner-of", "/id").Sessions[0]
	if row.Ephemerals != 1 || row.Remote != resumed.LocalAddr().String() || row.Unknown != nil {
		t.Errorf("before its first request, the resumed session is %+v; want one ephemeral, and nothing unknown", row)
	}
}

func TestOwnerOf_ShowsNoZeroForWhatNoServerReports(t *testing.T) {
	row, note := unconnectedOwner("0x1", nil, nil, 0, []adminapi.MemberResult{{ID: 1}, {ID: 2, Error: errors.ErrUnsupported.Error()}})
	if row.cell("ephemerals", 0) != "-" || row.cell("timeout_ms", 0) != "-" || !strings.Contains(note, "may be connected to a server that does not answer") {
		t.Errorf("got %+v and %q; want unknown ephemerals and timeout, and a doubt about the connection", row, note)
	}
}

func TestChroot_AppliesToEveryPath(t *testing.T) {
	t.Parallel()
	s := cmdtest.StartWithAdminPort(t)
	outer, inner := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	for _, path := range []string{"/app", "/app/app", "/app/app/free"} {
		cmdtest.Create(t, outer, path, wire.ModePersistent)
	}
	for _, path := range []string{"/app/lock", "/app/both", "/app/free", "/apple"} {
		cmdtest.Create(t, outer, path, wire.ModeEphemeral)
	}
	cmdtest.Create(t, inner, "/app/app/both", wire.ModeEphemeral)
	env := []string{"TROUPE_SERVER=" + s.Addr + "/app", "TROUPE_CONFIG=" + cmdtest.ConfigOf(s)}
	for _, c := range []struct{ given, used, owner string }{
		{given: "/lock", used: "/app/lock", owner: outer.SessionID().String()},
		{given: "/app/lock", used: "/app/app/lock"},
		{given: "/app/both", used: "/app/app/both", owner: inner.SessionID().String()},
		{given: "/app/free", used: "/app/app/free"},
		{given: "/apple", used: "/app/apple"},
	} {
		out, err := cmdtest.RunWithEnvironment(t, s.Dir, env, "sessions", "--owner-of", c.given)
		if !strings.Contains(out, "this is the owner of "+c.used) || (err == nil) != (c.owner != "") || !strings.Contains(out, c.owner) {
			t.Errorf("sessions --owner-of %s: %v, %s; want %s and the owner %q", c.given, err, out, c.used, c.owner)
		}
		out, err = cmdtest.RunWithEnvironment(t, s.Dir, env, "log", c.given, "--json")
		require.NoError(t, err)
		if !strings.Contains(out, "this is the history of "+c.used) || !strings.Contains(out, `{"path":"`+c.used+`"`) || !strings.Contains(out, c.owner) {
			t.Errorf("log %s: %s; want the history of %s", c.given, out, c.used)
		}
	}
}

func TestStatus_TellsAConnectionLimitFromAnOutage(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "maxClientCnxns=1", "admin.enableServer=false")
	cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Expect(t, 0, "Warning: the server refuses further connections from this machine", "status", cmdtest.ConfigOf(s))
	cmdtest.Expect(t, 1, "maxClientCnxns", "trace", "--server", s.Addr)
}
