// Package lockqueue recognizes the locks, semaphores and elections of client libraries by their znodes, so that "troupe
// locks", the admin API and the console name the same holders. It only observes: package recipe decides what a lock waits for.
//
//	lock, election       PATH/…lock-N, …latch-N   the lowest number holds, or the readers before the first writer
//	Curator's semaphore  PATH/leases/…lease-N     the holders; the waiters queue in PATH/locks
//	kazoo's semaphore    PATH/UUID                the holders; the waiters queue in PATH-__lock__
package lockqueue

import (
	"errors"
	"path"
	"slices"

	"troupe/wire"
)

// Tree reads znodes. Its error for a missing one is wire.NoNode.
type Tree interface {
	Children(path string) ([]string, error)
	Stat(path string) (wire.Stat, error)
}

// Lock has the paths of a lock's contenders, in the order in which they are served. It is empty if a znode is no lock.
type Lock struct {
	Holders, Waiters []string
	// Parts are the znodes in which a semaphore keeps its contenders. They are no locks of their own.
	Parts []string
	// IsPartial means that an ACL hides a part of what looks like a semaphore.
	IsPartial bool
}

const kazooQueueSuffix = "-__lock__"

// Read returns the lock at a znode that has the given children. It reads the tree only for what looks like a semaphore.
func Read(t Tree, znode string, children []string) (Lock, error) {
	var l Lock
	var err error
	switch {
	case slices.Contains(children, "leases"):
		l, err = readCuratorSemaphore(t, znode)
	case slices.ContainsFunc(children, kazooLeaseName.MatchString):
		l, err = readKazooSemaphore(t, znode, children)
	}
	l.IsPartial = errors.Is(err, wire.NoAuth)
	if errors.Is(err, wire.NoNode) || l.IsPartial { // it is no semaphore, or none that the caller may see
		err = nil
	}
	for _, queue := range [][]string{inOrder(children, isLock), inOrder(children, latchName.MatchString)} {
		holders := countHolders(queue)
		l.Holders = append(l.Holders, below(znode, queue[:holders])...)
		l.Waiters = append(l.Waiters, below(znode, queue[holders:])...)
	}
	return l, err
}

func below(parent string, names []string) (paths []string) {
	for _, name := range names {
		paths = append(paths, path.Join(parent, name))
	}
	return paths
}

func readQueue(t Tree, parent string, matches func(string) bool) ([]string, error) {
	names, err := t.Children(parent)
	return below(parent, inOrder(names, matches)), err
}

// readCuratorSemaphore reads an InterProcessSemaphoreV2 or an InterProcessSemaphoreMutex. Their limit is not stored. But the
// first waiter creates its lease before it waits, and leaves the queue once the lease is granted. So a lease is still waiting
// if it is younger than the first waiter's znode, and of the same session.
func readCuratorSemaphore(t Tree, znode string) (Lock, error) {
	leasesPath, queuePath := path.Join(znode, "leases"), path.Join(znode, "locks")
	leases, err := readQueue(t, leasesPath, curatorLeaseName.MatchString)
	if err != nil || len(leases) == 0 {
		return Lock{}, err
	}
	waiters, err := readQueue(t, queuePath, isLock)
	if err != nil && !errors.Is(err, wire.NoNode) { // the queue is a container, which is deleted when it is empty
		return Lock{}, err
	}
	l := Lock{Holders: leases, Waiters: waiters, Parts: []string{leasesPath, queuePath}}
	if len(waiters) == 0 || len(leases) == 1 {
		return l, nil
	}
	waiter, err := t.Stat(waiters[0])
	if err != nil {
		return l, err
	}
	lease, err := t.Stat(leases[len(leases)-1])
	if err == nil && lease.EphemeralOwner == waiter.EphemeralOwner && lease.Czxid > waiter.Czxid {
		l.Holders = leases[:len(leases)-1]
	}
	return l, err
}

// readKazooSemaphore recognizes a Semaphore by its queue, which kazoo never deletes.
func readKazooSemaphore(t Tree, znode string, children []string) (Lock, error) {
	queuePath := znode + kazooQueueSuffix
	waiters, err := readQueue(t, queuePath, isLock)
	if err != nil {
		return Lock{}, err
	}
	leases := slices.DeleteFunc(slices.Sorted(slices.Values(children)), func(name string) bool { return !kazooLeaseName.MatchString(name) })
	return Lock{Holders: below(znode, leases), Waiters: waiters, Parts: []string{queuePath}}, nil
}
