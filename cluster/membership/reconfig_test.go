package membership

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"troupe/wire"
)

func TestReconfigure_AppliesOrRefusesRequests(t *testing.T) {
	const one, two, three = "server.1=a:1:2:participant;0.0.0.0:3\n", "server.2=b:1:2:participant;0.0.0.0:3\n", "server.3=c:1:2:observer;0.0.0.0:3\n"
	for name, c := range map[string]struct {
		q    wire.Reconfig
		want string // "" if the request is refused
	}{
		"a voter less":     {wire.Reconfig{Leaving: "3"}, one + two},
		"an observer more": {wire.Reconfig{Joining: "server.4=d:1:2:observer;0.0.0.0:3"}, one + two + three + "server.4=d:1:2:observer;0.0.0.0:3\n"},
		"another role":     {wire.Reconfig{Joining: "server.3=c:1:2;3"}, one + two + "server.3=c:1:2:participant;0.0.0.0:3\n"},
		"both":             {wire.Reconfig{Joining: "server.4=d:1:2;3", Leaving: "1"}, two + three + "server.4=d:1:2:participant;0.0.0.0:3\n"},
		"a new list":       {wire.Reconfig{NewMembers: "server.2=b:1:2;3,server.1=a:1:2;3"}, one + two},
		"one voter":        {wire.Reconfig{Leaving: "1"}, ""},
		"nobody":           {wire.Reconfig{Leaving: "1,2,3"}, ""},
		"no number":        {wire.Reconfig{Leaving: "x"}, ""},
		"no client port":   {wire.Reconfig{Joining: "server.4=d:1:2"}, ""},
		"no server":        {wire.Reconfig{NewMembers: "clientPort=1"}, ""},
		"a taken port":     {wire.Reconfig{Joining: "server.4=a:1:9;3"}, ""},
	} {
		got, err := onText(t, Reconfigure, one+two+three, &c.q, Rules{StandaloneEnabled: true})
		if got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
	const groups = "group.1=1:2\nweight.1=1\nweight.2=3\n"
	whole := wire.Reconfig{NewMembers: one + two + "group.1=1:2,weight.2=3"}
	if got, err := onText(t, Reconfigure, one+two, &whole, Rules{StandaloneEnabled: true}); got != one+two+groups || err != nil {
		t.Errorf("reconfig with groups = %q, %v; want the servers and their groups", got, err)
	}
	for name, q := range map[string]wire.Reconfig{"an increment with groups": {Joining: "server.3=c:1:2;3"},
		"a voter without a group":      {NewMembers: one + two + three + "group.1=1"},
		"a taken port in a whole list": {NewMembers: one + "server.2=a:1:9;3"}} {
		if got, err := onText(t, Reconfigure, one+two+groups, &q, Rules{StandaloneEnabled: true}); err == nil {
			t.Errorf("%s: got %q, want an error", name, got)
		}
	}
	if got, err := onText(t, Reconfigure, one+two, &wire.Reconfig{Leaving: "2"}, Rules{}); got != one || err != nil {
		t.Errorf("reconfig down to one server = %q, %v; want only server 1", got, err)
	}
}

// TestReconfigure_AcceptsApacheRequestForms covers the syntaxes in which ZooKeeper clients write reconfig requests.
func TestReconfigure_AcceptsApacheRequestForms(t *testing.T) {
	const one, two, three = "server.1=a:1:2:participant;0.0.0.0:3\n", "server.2=b:1:2:participant;0.0.0.0:3\n", "server.3=c:1:2:observer;0.0.0.0:3\n"
	for _, c := range []struct {
		q    wire.Reconfig
		want string
		code wire.ErrorCode // the expected error code; if it is 0 and no membership is expected, BadArguments
	}{
		{q: wire.Reconfig{Joining: " server.3 = c:1:2:Observer ; 3 ,"}, want: one + two + three},
		{q: wire.Reconfig{Joining: "3=c:1:2:observer;3"}, want: one + two + three},
		{q: wire.Reconfig{Joining: "server.3=c:0:2;3"}},
		{q: wire.Reconfig{Joining: "SERVER.3==c:1:2:observer;3"}, want: one + two + three},
		{q: wire.Reconfig{Joining: "server.3=c:1:2:observer;3 server.4=d:1:2;3"}},
		{q: wire.Reconfig{Joining: "server.3=[fe80::1%x\nversion=9]:1:2;3"}}, // a newline in the zone would inject a line into the stored membership
		{q: wire.Reconfig{NewMembers: one + two + `server.3=[fe80::1%x\nversion\=9]:1:2;3`}},
		{q: wire.Reconfig{NewMembers: one + two + `server.3=version\=9:1:2;3`}},
		{q: wire.Reconfig{Joining: "server.2=b:1:2:observer;3"}},
		{q: wire.Reconfig{Joining: "server.3"}},
		{q: wire.Reconfig{Joining: "=c:1:2;3"}},
		{q: wire.Reconfig{Joining: "server.3=c:1:2;x"}},
		{q: wire.Reconfig{Joining: "server.3=c:1:2;70000"}, code: wire.MarshallingError},
		{q: wire.Reconfig{Joining: "version=1"}, code: wire.MarshallingError},
		{q: wire.Reconfig{Leaving: "server.2"}, code: wire.MarshallingError},
		{q: wire.Reconfig{NewMembers: "# the new ones\r\nserver.1 a:1:2;3\r\n\r\nserver.2 : b:1:2;3, server.3=c:1:2:\\\n observer;3,version=1f"},
			want: one + two + three},
		{q: wire.Reconfig{NewMembers: one + "server.2=x:1:2;3\n" + two}, want: one + two},
		{q: wire.Reconfig{NewMembers: one + two + "version=x"}, code: wire.MarshallingError},
		{q: wire.Reconfig{NewMembers: one + three}, code: wire.MarshallingError},
		{q: wire.Reconfig{NewMembers: one + two + "group.1=1:x"}, code: wire.MarshallingError},
		{q: wire.Reconfig{NewMembers: one}},
		{q: wire.Reconfig{NewMembers: one + two + "x"}},
	} {
		got, err := onText(t, Reconfigure, one+two, &c.q, Rules{StandaloneEnabled: true})
		var code wire.ErrorCode
		errors.As(err, &code)
		if got != c.want || (err == nil) != (c.want != "") || code != c.code {
			t.Errorf("%+v: got %q, %v (%v); want %q (%v)", c.q, got, err, code, c.want, c.code)
		}
	}
}

// TestReconfigure_MultipleServerAddressesRequireMultiAddressEnabled: a server may have several addresses only if the
// configuration allows it, and none that another server has.
func TestReconfigure_MultipleServerAddressesRequireMultiAddressEnabled(t *testing.T) {
	const (
		one   = "server.1=a:2888:3888:participant;0.0.0.0:2181\n"
		two   = "server.2=b:2888:3888:participant;0.0.0.0:2181\n"
		three = "server.3=c1:2888:3888|c2:2889:3889:participant;0.0.0.0:2181\n"
	)
	q := wire.Reconfig{Joining: "server.3=c2:2889:3889|c1:2888:3888;2181"}
	if got, err := onText(t, Reconfigure, one+two, &q, Rules{MultiAddress: true}); got != one+two+three || err != nil {
		t.Errorf("got %q, %v; want server 3 added", got, err)
	}
	if got, err := onText(t, Reconfigure, one+two, &q, Rules{}); !errors.Is(err, ErrMultiAddressDisabled) {
		t.Errorf("got %q, %v; want an error about multiAddress.enabled", got, err)
	}
	q.Joining = "server.3=c:2888:3888|b:3888:4888;2181"
	if got, err := onText(t, Reconfigure, one+two, &q, Rules{MultiAddress: true}); err == nil {
		t.Errorf("Reconfigure = %q, want an error, since server 2 uses the same host and port", got)
	}
}

// TestReconfigure_KeepsAutopilotMetadataOnlyIfAutopilotIsEnabled: autopilot's metadata lines are kept only in a
// self-managed ensemble, and a change's reason is not inherited by the next change.
func TestReconfigure_KeepsAutopilotMetadataOnlyIfAutopilotIsEnabled(t *testing.T) {
	const one, two, kept = "server.1=a:1:2:participant;0.0.0.0:3\n", "server.2=b:1:2:observer;0.0.0.0:3\n", "last=2\nheld=true\nwhy=server 2 joins at b:1\n"
	for name, c := range map[string]struct {
		from    string
		q       wire.Reconfig
		numbers bool
		want    string
	}{
		"by itself":             {one, wire.Reconfig{NewMembers: one + two + kept}, true, one + two + kept},
		"by a client":           {one + two + kept, wire.Reconfig{Leaving: "2"}, true, one + "last=2\nheld=true\n"},
		"as a client read it":   {one + two + kept, wire.Reconfig{NewMembers: one + kept}, true, one + "last=2\nheld=true\n"},
		"a list without them":   {one + "last=9\nheld=true\n", wire.Reconfig{NewMembers: one}, true, one + "last=9\nheld=true\n"},
		"a client picks an id":  {one + "last=1\n", wire.Reconfig{NewMembers: one + two}, true, one + two + "last=2\n"},
		"with a list in a file": {one, wire.Reconfig{NewMembers: one + two + kept}, false, one + two},
	} {
		if got, err := onText(t, Reconfigure, c.from, &c.q, Rules{AssignsServerIDs: c.numbers}); got != c.want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestStatedServers_AreThoseWithALineInTheRequest(t *testing.T) {
	next := hosts(t, "a b")
	for want, q := range map[string]wire.Reconfig{"[1 2]": {NewMembers: next.String()}, "[2]": {Joining: "server.2=b:2888:3888;2181"}, "[]": {Leaving: "3"}} {
		if got := fmt.Sprint(StatedServers(&q, next)); got != want {
			t.Errorf("%+v: got %s, want %s", q, got, want)
		}
	}
}

func mustParse(t *testing.T, text string) Membership {
	t.Helper()
	l, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// onText applies a request to a membership's text, and checks that the active membership stays as it is.
func onText(t *testing.T, apply func(Membership, *wire.Reconfig, Rules) (Membership, error), text string, q *wire.Reconfig, rules Rules) (string, error) {
	t.Helper()
	active := mustParse(t, text)
	next, err := apply(active, q, rules)
	if active.String() != mustParse(t, text).String() {
		t.Errorf("%+v has changed its input to %q", q, active)
	}
	return next.String(), err
}

func TestReconfigure_NamesTheSettingThatAllowsASingleVoter(t *testing.T) {
	_, err := Reconfigure(hosts(t, "a b"), &wire.Reconfig{Leaving: "2"}, Rules{StandaloneEnabled: true})
	if err == nil || !strings.Contains(err.Error(), "standaloneEnabled=false") {
		t.Errorf("error %v, want it to name standaloneEnabled=false", err)
	}
}

func TestReconfigure_LetsTheAddressesOfOneServerShareAPort(t *testing.T) {
	if _, err := Reconfigure(hosts(t, "a b"), &wire.Reconfig{Joining: "server.3=c:1:2|c:4:2;3"}, Rules{MultiAddress: true}); err != nil {
		t.Error(err)
	}
}
