//go:build integration

package actors

import (
	"fmt"
	"slices"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/cluster/membership"
)

// newObservers returns the voter 1 and the observers 2 and 3.
func newObservers(t *testing.T) *ensemble {
	return newEnsemble(t, 3, func(c *config.Config) {
		c.Servers = slices.Clone(c.Servers)
		c.Servers[1].Role = membership.Observer
		c.Servers[2].Role = membership.Observer
	})
}

func (e *ensemble) awaitObserversLinked(want bool) {
	e.Helper()
	wait.Until(e.T, fmt.Sprint("servers 2 and 3 are linked: ", want), func() bool {
		return (e.servers[1].current().network.PeerHello(3) != nil) == want && (e.servers[2].current().network.PeerHello(2) != nil) == want
	})
}

func TestObservers_KnowEachOthersReleaseWithoutALink(t *testing.T) {
	t.Parallel()
	e := newObservers(t)
	e.startAll()
	e.leader()
	wait.Until(t, "server 2 knows the release of server 3", func() bool {
		details, _ := e.roles[1].State.PeerDetails(3)
		return details.Release != ""
	})
	e.awaitObserversLinked(false)
	wait.NoError(t, func() error {
		_, err := e.servers[1].PeerUsage(t.Context(), 3)
		return err
	})
}

func TestObservers_AreLinkedUntilTheyFindALeader(t *testing.T) {
	t.Parallel()
	e := newObservers(t)
	e.start(1, 2)
	e.awaitObserversLinked(true)
	e.start(0)
	e.leader()
	e.awaitObserversLinked(false)
}

func TestObserver_AcceptsALinkThatOnlyTheOtherNeeds(t *testing.T) {
	t.Parallel()
	e := newObservers(t)
	e.start(0, 1)
	e.leader()
	e.configs[2].Servers[0].QuorumPort = freePorts(t, 1)[0] // so server 3 finds no leader
	e.start(2)
	e.awaitObserversLinked(true)
}
