package access

import (
	"testing"

	"troupe/wire"
)

var (
	alice  = wire.ID{Scheme: "digest", ID: "alice:x"}
	onlyAl = []wire.ACL{{Perms: wire.PermAll, ID: alice}}
)

// Once anything is protected, exporting or changing data takes an authenticated identity as well as permissions on the
// root.
func TestDeny_RequiresAuthenticationOnceDataIsProtected(t *testing.T) {
	public, invented := Caller{}, Caller{IDs: []wire.ID{{Scheme: "digest", ID: "eve:y"}}}
	known, super := Caller{IDs: []wire.ID{alice}, Authenticated: true}, Caller{IDs: []wire.ID{{Scheme: "super"}}, Authenticated: true}
	callers := []Caller{public, invented, known, super}
	open, closed := Rules{Root: wire.OpenACL}, Rules{Root: onlyAl, Hidden: true}
	forced, hiding := open, open
	forced.Enforced, hiding.Hidden = "key", true
	skipping := closed
	skipping.SkipACL = true
	words := forced
	words.Reset = true
	for _, c := range []struct {
		name  string
		rules Rules
		right Right
		may   string // one letter for each caller
	}{
		{"open", open, ReadAll, "yyyy"}, {"open", open, Control, "yyyy"}, {"open", open, Reset, "nnyy"},
		{"closed root", closed, ReadAll, "nnyy"}, {"closed root", closed, Control, "nnyy"}, {"closed root", closed, ReadMetrics, "yyyy"}, {"closed root", closed, ListPaths, "yyyy"},
		{"logins", forced, ReadAll, "nnyy"}, {"logins", forced, Restore, "nnyy"}, {"logins", forced, Control, "nnyy"}, {"logins", forced, ReadZnode, "nnyy"},
		{"logins", forced, Reset, "nnyy"}, {"logins", words, Reset, "yyyy"}, {"logins", forced, ReadMetrics, "yyyy"},
		{"hidden data", hiding, ReadAll, "nnyy"}, {"hidden data", hiding, Restore, "nnyy"}, {"hidden data", hiding, Control, "yyyy"}, {"hidden data", hiding, ReadZnode, "yyyy"},
		{"skipACL", skipping, ReadAll, "yyyy"},
	} {
		for i, caller := range callers {
			if why := c.rules.Deny(caller, c.right); (why == "") != (c.may[i] == 'y') {
				t.Errorf("%s: Deny(right %d, caller %d) = %q, want allowed = %c", c.name, c.right, i, why, c.may[i])
			}
		}
	}
}

func TestCanSee_HidesPathsBelowRestrictiveACLs(t *testing.T) {
	know := Caller{IDs: []wire.ID{alice}}
	for _, c := range []struct {
		caller Caller
		closed [][]wire.ACL
		want   bool
	}{{Caller{}, nil, true}, {Caller{}, [][]wire.ACL{onlyAl}, false}, {know, [][]wire.ACL{onlyAl}, true},
		{know, [][]wire.ACL{onlyAl, {{Perms: wire.PermWrite, ID: alice}}}, false}} {
		if got := (Rules{}).CanSee(c.caller, c.closed); got != c.want {
			t.Errorf("case %+v: visible = %v, want %v", c, got, c.want)
		}
	}
}
