package client

import (
	"context"
	"errors"
	"slices"
	"testing"

	"troupe/wire"
)

// aclServer answers getACL and whoAmI.
type aclServer struct {
	acl  []wire.ACL
	ids  []wire.ID // nil for a server without whoAmI
	self identity
}

func (s aclServer) identity() identity { return s.self }

func (s aclServer) Do(_ context.Context, request wire.Request) (Reply, error) {
	var body wire.Body = &wire.ACLReply{ACL: s.acl}
	if request.Op() == wire.OpWhoAmI {
		if s.ids == nil {
			return Reply{}, wire.Unimplemented
		}
		body = &wire.WhoAmIReply{Clients: s.ids}
	}
	var e wire.Encoder
	body.Encode(&e)
	return Reply{op: request.Op(), body: e.Bytes()}, nil
}

func grant(scheme, id, letters string) wire.ACL {
	perms, _ := wire.ParsePerms(letters)
	return wire.ACL{Perms: perms, ID: wire.ID{Scheme: scheme, ID: id}}
}

func TestChildACL_NamesOnlyTheCreator(t *testing.T) {
	inbox, own := grant("world", "anyone", "cr"), grant("sasl", "app", "cdrwa")
	certificate, user := wire.ID{Scheme: "x509", ID: "CN=shared"}, wire.ID{Scheme: "sasl", ID: "app"}
	for name, c := range map[string]struct {
		server aclServer
		want   []wire.ACL // nil for a refusal
	}{
		"Keeper's open znode": {want: wire.OpenACL},
		"a password beside a shared certificate": {
			server: aclServer{acl: []wire.ACL{inbox}, self: identity{overTLS: true, hasSASL: true, saslUser: "app"}},
			want:   []wire.ACL{inbox, own}},
		"Kerberos beside a shared certificate": {
			server: aclServer{acl: []wire.ACL{inbox}, self: identity{overTLS: true, hasSASL: true}, ids: []wire.ID{certificate, user}},
			want:   []wire.ACL{inbox, own}},
		"Kerberos, and no whoAmI": {
			server: aclServer{acl: []wire.ACL{inbox}, self: identity{overTLS: true, hasSASL: true}}},
		"Kerberos, and no need for whoAmI": {
			server: aclServer{acl: []wire.ACL{own}, self: identity{overTLS: true, hasSASL: true}},
			want:   []wire.ACL{own}},
		"only a certificate": {
			server: aclServer{acl: []wire.ACL{inbox}, self: identity{overTLS: true}, ids: []wire.ID{certificate}},
			want:   []wire.ACL{inbox, grant("auth", "", "cdrwa")}},
		"TLS without a certificate": {
			server: aclServer{acl: []wire.ACL{inbox}, self: identity{overTLS: true}, ids: []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}}},
			want:   []wire.ACL{inbox}},
	} {
		got, err := API{c.server}.ChildACL(t.Context(), "/")
		if !slices.Equal(got, c.want) || errors.Is(err, ErrACLNotCopied) != (c.want == nil) {
			t.Errorf("%s: got %v, error %v; want %v", name, got, err, c.want)
		}
	}
}

func TestCreateInheriting_LeavesOutARejectedSchemeOnlyIfAnybodyHasItsAccess(t *testing.T) {
	admin, disabled := grant("ip", "10.0.0.1", "cdrwa"), grant("sasl", "app", "cdrwa")
	writable, readable := grant("world", "anyone", "cdrw"), grant("world", "anyone", "cr")
	for _, c := range []struct{ parent, want []wire.ACL }{
		{parent: []wire.ACL{admin, disabled, writable}, want: []wire.ACL{admin, writable}},
		{parent: []wire.ACL{grant("x509", "CN=a", "r"), disabled, writable}, want: []wire.ACL{writable}},
		{parent: []wire.ACL{disabled, readable}},
	} {
		var got []wire.ACL
		err := API{aclServer{acl: c.parent}}.CreateInheriting(t.Context(), "/", Inheritance{}, func(acl []wire.ACL) error {
			if slices.ContainsFunc(acl, func(entry wire.ACL) bool { return entry.ID.Scheme == "sasl" || entry.ID.Scheme == "x509" }) {
				return wire.InvalidACL
			}
			got = acl
			return nil
		})
		if !slices.Equal(got, c.want) || errors.Is(err, ErrACLNotCopied) != (c.want == nil) {
			t.Errorf("below %v: created %v, error %v; want %v", c.parent, got, err, c.want)
		}
	}
}
