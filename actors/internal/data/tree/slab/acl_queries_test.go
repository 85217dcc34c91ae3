package slab

import (
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestACLQueries_FollowTheACLsInUse(t *testing.T) {
	bob, anyone := wire.ID{Scheme: "sasl", ID: "bob"}, wire.OpenACL[0].ID
	isOpen := func(acl []wire.ACL) bool { return slices.Equal(acl, wire.OpenACL) }
	type answers struct{ private, namesBob, allOpen bool }
	query := func(s *Store) answers {
		return answers{s.HasPrivateACL(), s.AnyACLMentions(bob), s.AllACLsSatisfy(isOpen)}
	}
	for _, c := range []struct {
		acl  []wire.ACL
		want answers
	}{
		{acl: nil},
		{acl: wire.ReadACL},
		{acl: []wire.ACL{{Perms: wire.PermWrite, ID: anyone}}, want: answers{private: true}},
		{acl: []wire.ACL{{Perms: wire.PermRead, ID: bob}}, want: answers{private: true, namesBob: true}},
	} {
		s := New(plain(), 0)
		n := s.Insert(Root, "a", &schema.Znode{ACL: &c.acl}, 0)
		if got := query(s); got != c.want {
			t.Errorf("with %v: got %+v, want %+v", c.acl, got, c.want)
		}
		s.Remove(n)
		if got := query(s); got != (answers{allOpen: true}) {
			t.Errorf("after the removal of %v: got %+v, want only open ACLs", c.acl, got)
		}
	}
	s := New(plain(), 0)
	s.acls.maxACLs = 1
	s.Insert(Root, "a", &schema.Znode{ACL: &[]wire.ACL{{Perms: wire.PermRead, ID: bob}}}, 0)
	if got := query(s); !got.private || got.allOpen {
		t.Errorf("with a private ACL that is not interned: got %+v, want it noticed", got)
	}
}
