package lockqueue

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"

	"troupe/wire/recipe"
)

// Being ephemeral and sequential does not make a znode a contender: so are the members of a group or a service registry.
var (
	// lockName matches the locks of Troupe, Curator, kazoo, go-zookeeper and ZooKeeper's own recipe. Curator's LeaderSelector
	// and kazoo's Election are locks too.
	lockName = regexp.MustCompile(`((^|[-_.])r?lock[-_]*|__WRIT__|__READ__|^(read|write)-|^x--?\d+-)\d{10}$`)
	// readerName matches the readers of a read-write lock, which hold it together.
	readerName = regexp.MustCompile(`(__rlock__|__READ__|^read-)\d{10}$`)
	// latchName matches the participants of Curator's LeaderLatch.
	latchName        = regexp.MustCompile(`(^|-)latch-\d{10}$`)
	curatorLeaseName = regexp.MustCompile(`^_c_.*-lease-\d{10}$`)
	kazooLeaseName   = regexp.MustCompile(`^[0-9a-f]{32}$`)
)

// IsQueued reports whether a name is that of a znode in the queue of a lock or an election.
func IsQueued(name string) bool { return isLock(name) || latchName.MatchString(name) }

// isLock includes all that "troupe lock" waits for.
func isLock(name string) bool {
	_, _, blocksTroupe := recipe.ParseLockName(name)
	return blocksTroupe || lockName.MatchString(name)
}

// IsLookalike reports whether a name merely ends like a contender's, as block-0000000001 does.
func IsLookalike(name string) bool { return isLock(name) && !lockName.MatchString(name) }

// Limit returns how many holders a contender allows. Only Troupe's semaphore has that in its names.
func Limit(name string) int {
	_, limit, _ := recipe.ParseLockName(name)
	return max(limit, 1)
}

// inOrder returns the sequential znodes that match, in the order of their arrival.
func inOrder(children []string, matches func(string) bool) []string {
	sequence := func(name string) string { return name[len(name)-10:] }
	queue := slices.DeleteFunc(slices.Clone(children), func(name string) bool { return !matches(name) })
	slices.SortFunc(queue, func(a, b string) int { return cmp.Or(cmp.Compare(sequence(a), sequence(b)), cmp.Compare(a, b)) })
	return queue
}

// countHolders returns how many contenders at the front of a queue may hold the lock: the readers before the first writer,
// or as many as the lowest limit among them allows.
func countHolders(queue []string) int {
	limit, onlyReaders := len(queue), true
	for position, name := range queue {
		limit = min(limit, Limit(name))
		onlyReaders = onlyReaders && readerName.MatchString(name)
		if position >= limit && !onlyReaders {
			return position
		}
	}
	return len(queue)
}

// Process is what a contender's data say about it.
type Process struct {
	Host string
	PID  int // 0 for a contender of another library
	// Label is the text of recipe.WithLabel or, for a contender of another library, the znode's data.
	Label string
	// Ungranted means that a contender of Troupe has not recorded a grant: it waits, or was killed in the queue.
	Ungranted bool
}

// Identify decodes a contender's data.
func Identify(data []byte) Process {
	var own struct {
		Host, Label string
		PID         int
		Held        *bool // another library's data may well have a host and a pid too
		ReadOnly    bool  // the contender may be unable to record a grant
	}
	if json.Unmarshal(data, &own) != nil || own.PID == 0 || own.Held == nil {
		return Process{Label: string(data)}
	}
	return Process{Host: own.Host, PID: own.PID, Label: own.Label, Ungranted: !*own.Held && !own.ReadOnly}
}
