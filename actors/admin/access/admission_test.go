package access

import (
	"slices"
	"testing"

	"troupe/wire"
)

var (
	address     = wire.ID{Scheme: "ip", ID: "10.0.0.7"}
	app         = wire.ID{Scheme: "sasl", ID: "app"}
	certificate = wire.ID{Scheme: "x509", ID: "CN=client"}
	superUser   = wire.ID{Scheme: "super"}
	anyone      = wire.ID{Scheme: "world", ID: "anyone"}
)

func user(ids ...wire.ID) Caller {
	return Caller{IDs: append([]wire.ID{address}, ids...), Authenticated: true}
}

func over(channel Channel, c Caller) Caller {
	c.Channel = channel
	return c
}

func granting(id wire.ID, perms wire.Perm) []wire.ACL { return []wire.ACL{{Perms: perms, ID: id}} }

func TestAdmission_FollowsTheClientPortExceptForAdministrators(t *testing.T) {
	sasl := Rules{AuthRequiredByKey: "key", RequiredSchemes: []string{"sasl"}, RootACL: wire.OpenACL}
	mTLS := Rules{AuthRequiredByKey: "key", CertificateRequired: true, RootACL: wire.OpenACL}
	both, reserved, skipping := sasl, sasl, sasl
	both.CertificateRequired = true
	reserved.SuperUsersOnly = true
	skipping.SkipACL = true
	withRoot := func(r Rules, acls ...[]wire.ACL) Rules {
		r.RootACL = slices.Concat(acls...)
		return r
	}
	for name, c := range map[string]struct {
		rules    Rules
		caller   Caller
		admitted bool
	}{
		"nothing is required":                    {rules: Rules{RootACL: wire.OpenACL}, admitted: true},
		"anonymous":                              {rules: sasl},
		"the required scheme":                    {rules: sasl, caller: user(app), admitted: true},
		"another scheme":                         {rules: sasl, caller: user(alice)},
		"another scheme, with skipACL":           {rules: skipping, caller: user(alice)},
		"a certificate instead of the scheme":    {rules: sasl, caller: user(certificate)},
		"the admin port's certificate":           {rules: both, caller: over(ChannelAdminCertificate, user()), admitted: true},
		"a super user":                           {rules: both, caller: user(superUser, alice), admitted: true},
		"the required certificate":               {rules: mTLS, caller: user(certificate), admitted: true},
		"a password instead of the certificate":  {rules: mTLS, caller: user(app)},
		"the scheme without the certificate":     {rules: both, caller: user(app)},
		"the scheme and the certificate":         {rules: both, caller: user(app, certificate), admitted: true},
		"the owner with the scheme":              {rules: both, caller: over(ChannelOwnerSocket, user(app)), admitted: true},
		"the owner with another scheme":          {rules: both, caller: over(ChannelOwnerSocket, user(alice))},
		"named in the root":                      {rules: withRoot(both, onlyAl), caller: user(alice), admitted: true},
		"named in an open root":                  {rules: withRoot(both, wire.OpenACL, onlyAl), caller: user(alice), admitted: true},
		"named with a part of the permissions":   {rules: withRoot(sasl, wire.OpenACL, granting(alice, wire.PermAdmin)), caller: user(alice)},
		"named, but only super users administer": {rules: withRoot(reserved, onlyAl), caller: user(alice)},
		"the root names the address":             {rules: withRoot(sasl, granting(address, wire.PermAll)), caller: user(alice)},
		"the root names the certificate":         {rules: withRoot(sasl, granting(certificate, wire.PermAll)), caller: user(certificate)},
		"the root has an empty ACL":              {rules: withRoot(sasl), caller: user(alice)},
	} {
		for _, right := range []Right{RightReadAll, RightRestore, RightDiagnose, RightControl, RightReadZnode} {
			if why := c.rules.DenialReason(c.caller, right); (why == "") != c.admitted {
				t.Errorf("%s, right %d: the denial is %q, want admitted = %t", name, right, why, c.admitted)
			}
		}
		if got := c.rules.CanSeePath(c.caller, nil); got != c.admitted {
			t.Errorf("%s: sees an open znode's path = %t, want %t", name, got, c.admitted)
		}
		if why := c.rules.DenialReason(c.caller, RightListPaths); why != "" {
			t.Errorf("%s: a public right is denied: %s", name, why)
		}
	}
}

func TestSuperUsersOnly_NoACLGivesAnAdministratorsRight(t *testing.T) {
	for _, rules := range []Rules{{RootACL: wire.OpenACL}, {RootACL: onlyAl}, {SkipACL: true}} {
		rules.SuperUsersOnly = true
		for right := RightReadAll; right <= RightReadMetrics; right++ {
			staysOpen := right == RightReadZnode || right == RightListPaths || right == RightReadMetrics
			for _, channel := range []Channel{ChannelOrdinary, ChannelAdminCertificate, ChannelOwnerSocket} {
				if why := rules.DenialReason(over(channel, user(alice)), right); (why == "") != staysOpen {
					t.Errorf("%+v, right %d, channel %d: the denial is %q, want allowed = %t", rules, right, channel, why, staysOpen)
				}
			}
			if why := rules.DenialReason(user(superUser), right); why != "" {
				t.Errorf("%+v, right %d: a super user is denied: %s", rules, right, why)
			}
		}
	}
}

func TestRequiresReadAccessToAll_NotOfThoseWhoControlTheRoot(t *testing.T) {
	for name, root := range map[string][]wire.ACL{
		"named in an open root":                   slices.Concat(wire.OpenACL, onlyAl),
		"the only user with the permission admin": slices.Concat(granting(anyone, wire.PermAll&^wire.PermAdmin), granting(alice, wire.PermAdmin)),
	} {
		if (Rules{RootACL: root, HasPrivateZnodes: true}).RequiresReadAccessToAll(user(alice), RightReadAll) {
			t.Errorf("%s: the user must be able to read every znode", name)
		}
	}
}

func TestAnybodyMayClaimRoot_MattersWhileZnodesAreHidden(t *testing.T) {
	for name, c := range map[string]struct {
		rules Rules
		want  bool
	}{
		"an open root":                {rules: Rules{RootACL: wire.OpenACL, HasPrivateZnodes: true}, want: true},
		"only the permission admin":   {rules: Rules{RootACL: granting(anyone, wire.PermAdmin), HasPrivateZnodes: true}, want: true},
		"all other permissions":       {rules: Rules{RootACL: granting(anyone, wire.PermAll&^wire.PermAdmin), HasPrivateZnodes: true}},
		"nothing is hidden":           {rules: Rules{RootACL: wire.OpenACL}},
		"skipACL":                     {rules: Rules{RootACL: wire.OpenACL, HasPrivateZnodes: true, SkipACL: true}},
		"only super users administer": {rules: Rules{RootACL: wire.OpenACL, HasPrivateZnodes: true, SuperUsersOnly: true}},
	} {
		if got := c.rules.AnybodyMayClaimRoot(); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestCanSeePath_IgnoresACLsWithSkipACL(t *testing.T) {
	if !(Rules{SkipACL: true}).CanSeePath(Caller{}, [][]wire.ACL{onlyAl}) {
		t.Error("a path is hidden, although every client can read its znode")
	}
}

func TestExclusion_ReservesNoPublicRightForSuperUsers(t *testing.T) {
	if why := (Rules{SuperUsersOnly: true}).Exclusion(Caller{}, RightListPaths); why != "" {
		t.Errorf("a public right is refused: %s", why)
	}
}
