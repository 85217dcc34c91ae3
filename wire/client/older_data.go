package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"troupe/wire"
	"troupe/wire/probe"
)

// ErrOlderData reports that the servers refuse a client because they have lost writes that it has seen.
var ErrOlderData = errors.New("the servers have older data than this client has seen")

// CheckOlderData returns an error that wraps ErrOlderData if it can prove that, and otherwise nil. Call it when all of
// opts.Servers have failed: a server closes the connection of a client with a later LastZxidSeen without giving a reason.
//
// The four-letter word srvr must show an earlier zxid on a majority of opts.Servers, and on every one that serves. That
// may still be a follower that lags, or a deposed leader. So an ensemble also has to commit a transaction, which changes
// no znode, at a zxid that the client has seen already.
func CheckOlderData(ctx context.Context, opts Options) error {
	opts, err := opts.withDefaults()
	if err != nil || int64(opts.LastZxidSeen) <= 0 {
		return nil
	}
	serving := askServing(ctx, opts)
	isCurrent := func(s servingServer) bool { return s.Zxid >= opts.LastZxidSeen }
	if 2*len(serving) <= len(opts.Servers) || slices.ContainsFunc(serving, isCurrent) {
		return nil
	}
	witness, confirm := serving[0], stillRefuses
	if members := slices.DeleteFunc(serving, func(s servingServer) bool { return s.Mode == "standalone" }); len(members) > 0 {
		// The latest one can commit soonest.
		witness = slices.MaxFunc(members, func(a, b servingServer) int { return cmp.Compare(a.Zxid, b.Zxid) })
		confirm = commitsAtSeenZxid
	}
	opts.Servers = []string{witness.address}
	if !confirm(ctx, opts) {
		return nil
	}
	return fmt.Errorf("%w, as after their data were deleted or restored: %s is at zxid %v, and the client has seen %v",
		ErrOlderData, witness.address, witness.Zxid, opts.LastZxidSeen)
}

// CheckOlderData is like the function CheckOlderData, for what the session has seen. It returns nil while connected.
func (s *Session) CheckOlderData(ctx context.Context) error {
	if s.State() != Connecting {
		return nil
	}
	return CheckOlderData(ctx, s.optionsWithAuths())
}

type servingServer struct {
	address string
	probe.Status
}

// askServing asks all servers at once, and returns those that serve.
func askServing(ctx context.Context, opts Options) []servingServer {
	const maxAnswer = 4 << 10
	all := make([]servingServer, len(opts.Servers))
	var asking sync.WaitGroup
	for i, address := range opts.Servers {
		asking.Go(func() {
			if status, ok := probe.ParseStatus(askWord(ctx, address, opts, "srvr", maxAnswer)); ok {
				all[i] = servingServer{address, status}
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(all, func(s servingServer) bool { return s.address == "" })
}

// stillRefuses rules out that a standalone server has answered srvr while it was catching up with its own log.
func stillRefuses(ctx context.Context, opts Options) bool {
	return ClosedByServer(inTemporarySession(ctx, opts, func(context.Context, *Conn) error { return nil }))
}

// commitsAtSeenZxid writes through a quorum. An ensemble that has all writes gives that a later zxid than any client has seen.
func commitsAtSeenZxid(ctx context.Context, opts Options) bool {
	seen := opts.LastZxidSeen
	opts.LastZxidSeen = 0
	proven := false
	err := inTemporarySession(ctx, opts, func(ctx context.Context, c *Conn) error {
		if err := c.Absolute().Sync(ctx, "/"); err != nil {
			return err
		}
		_, err := c.Absolute().Multi(ctx, &wire.Check{Path: "/", Version: AnyVersion})
		// After an ACL's refusal, the multi is a transaction too. Troupe's grants refuse it without one, but there the
		// sync has involved a quorum.
		if errors.Is(err, wire.NoAuth) {
			proven = c.LastZxid() < seen
			return nil
		}
		proven = c.LastZxid() <= seen
		return err
	})
	return err == nil && proven
}
