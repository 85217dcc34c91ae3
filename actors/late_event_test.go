//go:build integration

package actors

import (
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

// The holder's library is played by the test: its requests and the disconnection are lost, but watch events reach it. It believes
// in its session for two thirds of the timeout after each. A stall can only make the expiry seem later.
func TestSession_OutlastsTheBeliefThatAnEventProlongs(t *testing.T) {
	t.Parallel()
	const timeout, libraryWait = 6 * time.Second, 4 * time.Second
	e := newEnsemble(t, 3)
	e.startAll()
	leader := e.leader()
	for name, s := range map[string]*Server{"standalone": start(t, testConfig(t)), "leader": e.servers[leader], "follower": e.servers[(leader+1)%3]} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, other, lock := wait.Context(t), dial(t, s, client.Options{}), "/"+name
			holder := dialRaw(t, s)
			holder.send(connectBytes(wire.ConnectRequest{Timeout: int32(timeout.Milliseconds())}))
			holder.readConnectResponse()
			holder.ask(1, &wire.Create{Kind: wire.OpCreate, Path: lock, ACL: wire.OpenACL, Mode: wire.ModeEphemeral}, wire.OK)
			believedUntil := time.Now().Add(libraryWait)
			holder.ask(2, &wire.AddWatch{Path: lock}, wire.OK)
			isConnected := true
			wait.Until(t, "the session expires, although its events go on", func() bool {
				changedAt := time.Now()
				_, err := other.Set(ctx, lock, nil, client.AnyVersion)
				if errors.Is(err, wire.NoNode) {
					return true
				}
				require.NoError(t, err)
				isConnected = isConnected && holder.frame() != nil
				if isConnected && time.Now().Before(believedUntil) {
					believedUntil = changedAt.Add(libraryWait)
				}
				return false
			})
			if overlap := time.Until(believedUntil); overlap > 0 {
				t.Errorf("the lock is free %v before its holder's library gives up", overlap)
			}
		})
	}
}
