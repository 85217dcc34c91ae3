package apache

import (
	"cmp"
	"sync"

	"github.com/rs/zerolog"

	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// digestChecker compares this server's tree with the old leader's, whose transactions carry digests. The follower
// records the expected digests, and the tree reports the actual ones.
type digestChecker struct {
	log       zerolog.Logger
	mu        sync.Mutex
	expected  map[wire.Zxid]uint64 // expected digests of transactions that the tree has not applied yet
	compared  int
	mismatch  zookeeper.DigestMismatch
	hasWarned bool // ZooKeeper may record a false digest at every write
}

func (c *digestChecker) expect(at wire.Zxid, digest uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expected[at] = digest
}

func (c *digestChecker) compare(at wire.Zxid, digest *zookeeper.TreeDigest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	want, known := c.expected[at]
	if !known {
		return
	}
	delete(c.expected, at)
	c.compared++
	if c.mismatch.Compare(at, digest, want); c.mismatch.Zxid != at || c.hasWarned {
		return
	}
	c.hasWarned = true
	c.log.Warn().Str("code", "takeover_digest_mismatch").Stringer("zxid", at).
		Msg("digest mismatch: this server's data differs from the old ZooKeeper leader's, or that has recorded a false digest. " +
			"This server cannot take over until a later digest matches. " + cmp.Or(c.mismatch.CharsetAdvice(),
			"If 'troupe status' still shows it after a new session, stop this server, empty its data directory, start it, and report a bug"))
}

// result returns the number of transactions that were compared, and any mismatch.
func (c *digestChecker) result() (compared int, mismatch zookeeper.DigestMismatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.compared, c.mismatch
}
