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
func TestAuthorization_RequiresAuthenticationOnceDataIsProtected(t *testing.T) {
	public, invented := Caller{}, Caller{IDs: []wire.ID{{Scheme: "digest", ID: "eve:y"}}}
	known, super := Caller{IDs: []wire.ID{alice}, Authenticated: true}, Caller{IDs: []wire.ID{{Scheme: "super"}}, Authenticated: true}
	callers := []Caller{public, invented, known, super}
	open, closed := Rules{RootACL: wire.OpenACL}, Rules{RootACL: onlyAl, HasPrivateZnodes: true}
	forced, hiding := open, open
	forced.AuthRequiredByKey, hiding.HasPrivateZnodes = "key", true
	skipping := closed
	skipping.SkipACL = true
	words := forced
	words.StatsResetIsPublic = true
	for _, c := range []struct {
		name  string
		rules Rules
		right Right
		may   string // which callers are allowed: one letter per caller
	}{
		{"open", open, RightReadAll, "yyyy"}, {"open", open, RightControl, "yyyy"}, {"open", open, RightResetStats, "nnyy"},
		{"closed root", closed, RightReadAll, "nnyy"}, {"closed root", closed, RightControl, "nnyy"},
		{"closed root", closed, RightReadMetrics, "yyyy"}, {"closed root", closed, RightListPaths, "yyyy"},
		{"logins", forced, RightReadAll, "nnyy"}, {"logins", forced, RightRestore, "nnyy"}, {"logins", forced, RightControl, "nnyy"},
		{"logins", forced, RightReadZnode, "nnyy"},
		{"logins", forced, RightResetStats, "nnyy"}, {"logins", words, RightResetStats, "yyyy"}, {"logins", forced, RightReadMetrics, "yyyy"},
		{"hidden data", hiding, RightReadAll, "nnyy"}, {"hidden data", hiding, RightRestore, "nnyy"},
		{"hidden data", hiding, RightControl, "yyyy"}, {"hidden data", hiding, RightReadZnode, "yyyy"},
		{"skipACL", skipping, RightReadAll, "yyyy"},
	} {
		for i, caller := range callers {
			if why := c.rules.DenialReason(caller, c.right); (why == "") != (c.may[i] == 'y') {
				t.Errorf("%s: DenialReason(right %d, caller %d) = %q, want allowed = %c", c.name, c.right, i, why, c.may[i])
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
		if got := (Rules{}).CanSeePath(c.caller, c.closed); got != c.want {
			t.Errorf("case %+v: visible = %v, want %v", c, got, c.want)
		}
	}
}

func TestDenialReason_NeedsEveryPermissionOnTheRoot(t *testing.T) {
	caller := Caller{IDs: []wire.ID{alice}, Authenticated: true}
	for _, missing := range []wire.Perm{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermDelete, wire.PermAdmin} {
		rules := Rules{RootACL: []wire.ACL{{Perms: wire.PermAll &^ missing, ID: alice}}, StatsResetIsPublic: true}
		for _, right := range []Right{RightReadAll, RightRestore, RightDiagnose, RightControl, RightReadZnode} {
			if rules.DenialReason(caller, right) == "" {
				t.Errorf("right %d is granted without the permission %s", right, missing.Letters())
			}
		}
	}
}

func TestRequiresReadAccessToAll_UnlessTheRootACLNamesTheUser(t *testing.T) {
	hiding := func(root []wire.ACL) Rules { return Rules{RootACL: root, HasPrivateZnodes: true} }
	for name, c := range map[string]struct {
		rules Rules
		user  wire.ID
		want  bool
	}{
		"the root is open":           {rules: hiding(wire.OpenACL), user: alice, want: true},
		"the root names the address": {rules: hiding([]wire.ACL{{Perms: wire.PermAll, ID: address}}), user: alice, want: true},
		"the root names the user":    {rules: hiding(onlyAl), user: alice},
		"a super user":               {rules: hiding(wire.OpenACL), user: wire.ID{Scheme: "super"}},
		"nothing is hidden":          {rules: Rules{RootACL: wire.OpenACL}, user: alice},
		"skipACL":                    {rules: Rules{RootACL: wire.OpenACL, HasPrivateZnodes: true, SkipACL: true}, user: alice},
	} {
		caller := Caller{IDs: []wire.ID{address, c.user}, Authenticated: true}
		for right, bypassesACLs := range map[Right]bool{RightReadAll: true, RightRestore: true, RightDiagnose: true, RightControl: false, RightReadZnode: false} {
			if got, want := c.rules.RequiresReadAccessToAll(caller, right), c.want && bypassesACLs; got != want {
				t.Errorf("%s, right %d: %v, want %v", name, right, got, want)
			}
		}
	}
}
