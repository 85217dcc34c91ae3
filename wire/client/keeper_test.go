package client

import (
	"errors"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// TestFeatures_IgnoresFeatureZnodeCreatedByClient: a server closes the connection on an unknown request, so feature
// flags count only if the server itself has generated them.
func TestFeatures_IgnoresFeatureZnodeCreatedByClient(t *testing.T) {
	for name, c := range map[string]struct {
		stat wire.Stat
		code wire.ErrorCode
		want wire.Features
	}{
		"Troupe": {stat: wire.Stat{Ctime: 5}, want: wire.AllFeatures}, "a copy in a znode": {stat: wire.Stat{Czxid: 9, Ctime: 5}}, "Keeper": {},
		"no znode": {code: wire.NoNode}, "a secret znode": {code: wire.NoAuth},
	} {
		s := startFake(t, func(fc *fakeConn, r request) (wire.Reply, bool) {
			reply, ok := echo(fc, r)
			if wire.PathOf(r.req) == wire.FeaturesPath {
				reply.Err, reply.Body = c.code, &wire.DataReply{Data: wire.AllFeatures.Bytes(), Stat: c.stat}
			}
			if r.req.Op() == wire.OpWhoAmI {
				reply.Body = &wire.WhoAmIReply{}
			}
			return reply, ok
		})
		if got, err := mustDial(t, Options{Servers: []string{s.addr()}, Chroot: "/app"}).Features(wait.Context(t)); got != c.want || err != nil {
			t.Errorf("%s: got %v, %v, want %v and no error", name, got.Names(), err, c.want)
		}
	}
}

// TestListRecursive_OversizedReplyKeepsConnection: the caller cannot know the reply's size in advance, so an oversized
// reply must not close the connection.
func TestListRecursive_OversizedReplyKeepsConnection(t *testing.T) {
	s := startFake(t, func(fc *fakeConn, r request) (wire.Reply, bool) {
		reply, ok := echo(fc, r)
		if q, is := r.req.(*wire.ListRecursive); is {
			reply.Body = &wire.NamesReply{Names: []string{q.Path + "/" + strings.Repeat("x", int(q.Limit))}}
		}
		return reply, ok
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}, Chroot: "/app", MaxFrame: 100})
	if _, err := c.ListRecursive(wait.Context(t), "/a", 3*readBuffer); !errors.Is(err, ErrTooLong) {
		t.Errorf("ListRecursive with a reply that is too long = %v, want ErrTooLong", err)
	}
	if paths, err := c.ListRecursive(wait.Context(t), "/a", 2); err != nil || len(paths) != 1 || paths[0] != "/a/xx" {
		t.Errorf("the next ListRecursive = %q, %v; want /a/xx", paths, err)
	}
}
