package recipe

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"troupe/wire"
	"troupe/wire/treewalk"
)

// Contender is a holder of a lock, or a waiter in its queue.
type Contender struct {
	Path    string // of the contender's znode
	Holding bool   // the contender has taken the lock; otherwise it waits, or has died while it waited
	Limit   int    // the number of holders that the contender allows
	Token   int64  // its fencing token
	Session wire.SessionID
	// Host and PID name the contender's process. They are empty for a contender of another library.
	Host string
	PID  int
	// Label is the text of WithLabel or, for a contender of another library, the znode's data.
	Label string
	// Since is when the contender was granted the lock or else joined the queue, by the leader's clock. Other libraries
	// do not record a grant.
	Since time.Time
}

// contenderData is the content of a contender's znode. A grant makes it shorter, so no quota or memory limit refuses a grant.
type contenderData struct {
	Host  string `json:"host"`
	PID   int    `json:"pid"`
	Label string `json:"label,omitempty"`
	Held  bool   `json:"held"`
	// ReadOnly means that the ACL may keep an anonymous contender from recording its grant, so only its position tells.
	ReadOnly bool `json:"readonly,omitempty"`
	// Ahead has the distances, in sequence numbers, to all contenders that may have been ahead of a semaphore's holder at its
	// grant. It is nil if they are not recorded.
	Ahead []int64 `json:"ahead,omitzero"`
}

func (d contenderData) encode() []byte {
	data, _ := json.Marshal(d) // cannot fail for these types
	return data
}

// encodeWaiting pads a waiter's data with the space that Ahead is likely to need.
func (d contenderData) encodeWaiting(limit int) []byte {
	if limit == 1 {
		return d.encode()
	}
	const bytesPerDistance, maxDistances = 5, 200
	return append(d.encode(), bytes.Repeat([]byte{' '}, len(`,"ahead":[]`)+bytesPerDistance*min(limit-1, maxDistances))...)
}

// encodeHeld returns a waiter's data after its grant. They lack Ahead if that does not fit.
func (d contenderData) encodeHeld(limit int, ahead []int64) []byte {
	space := len(d.encodeWaiting(limit))
	d.Held = true
	without := d.encode()
	d.Ahead = ahead
	if with := d.encode(); len(with) < space {
		return with
	}
	return without
}

// decodeContender reports false for the data of another library.
func decodeContender(data []byte) (d contenderData, ok bool) {
	var fields struct {
		contenderData
		Held *bool `json:"held"` // another library's data may well have a host and a pid too
	}
	if json.Unmarshal(data, &fields) != nil || fields.PID == 0 || fields.Held == nil {
		return contenderData{}, false
	}
	d = fields.contenderData
	d.Held = *fields.Held
	return d, true
}

// newContenderPrefix returns a unique name for a contender's znode, to which the server appends the sequence number.
func newContenderPrefix(limit int) string {
	id := randomBytes(16)
	prefix := fmt.Sprintf("_c_%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	if limit > 1 {
		prefix += "-limit" + strconv.Itoa(limit)
	}
	return prefix + "-lock-"
}

// lockMarkers precede the sequence number in the znodes of this package, Curator and kazoo, including their read-write locks.
var lockMarkers = []string{"lock-", "__lock__", "__rlock__", "__READ__", "__WRIT__"}

// ParseLockName reports whether a znode's name is that of a lock's contender, of this package, Curator or kazoo. It returns
// the sequence number, which orders the queue, and the number of holders that the contender allows.
func ParseLockName(name string) (sequence int64, limit int, ok bool) {
	const digits = 10
	if len(name) <= digits {
		return 0, 0, false
	}
	prefix := name[:len(name)-digits]
	number, err := strconv.ParseUint(name[len(prefix):], 10, 63)
	if err != nil || !slices.ContainsFunc(lockMarkers, func(marker string) bool { return strings.HasSuffix(prefix, marker) }) {
		return 0, 0, false
	}
	// Every waiter parses the whole queue, so this looks only at the end of the name.
	rest := strings.TrimSuffix(prefix, "-lock-")
	if before := strings.TrimRightFunc(rest, unicode.IsDigit); strings.HasSuffix(before, "-limit") {
		if n, err := strconv.Atoi(rest[len(before):]); err == nil && n > 1 {
			return int64(number), n, true
		}
	}
	return int64(number), 1, true
}

// queueEntry is what a contender's name says.
type queueEntry struct {
	name     string
	sequence int64
	limit    int
}

// parseQueue returns the contenders among a lock's children, in the order of arrival.
func parseQueue(children []string) []queueEntry {
	queue := make([]queueEntry, 0, len(children))
	for _, name := range children {
		if sequence, limit, ok := ParseLockName(name); ok {
			queue = append(queue, queueEntry{name, sequence, limit})
		}
	}
	slices.SortFunc(queue, func(a, b queueEntry) int { return cmp.Compare(a.sequence, b.sequence) })
	return queue
}

// countHolders returns how many contenders at the front of a queue may hold the lock. If they disagree on the limit, each
// respects the lowest limit of itself and those ahead of it, so that no holder's limit is exceeded.
func countHolders(queue []queueEntry) int {
	limit := len(queue)
	for position, entry := range queue {
		limit = min(limit, entry.limit)
		if position >= limit {
			return position
		}
	}
	return len(queue)
}

// Contenders returns the holders and the waiters of the lock at a path, in the order of their arrival.
func (c *Client) Contenders(ctx context.Context, lockPath string) (all []Contender, err error) {
	if err := checkPath(lockPath); err != nil {
		return nil, err
	}
	err = c.retry(ctx, func(conn *connection) error {
		if err := conn.Sync(ctx, lockPath); err != nil {
			return err
		}
		children, _, err := conn.Children(ctx, lockPath, false)
		if err != nil {
			return err
		}
		all, err = describeQueue(ctx, conn, lockPath, parseQueue(children), false)
		return err
	})
	if errors.Is(err, wire.NoNode) {
		return nil, nil
	}
	return all, err
}

// describeQueue reads the znodes of a queue, and leaves out the contenders that have gone meanwhile.
func describeQueue(ctx context.Context, conn *connection, lockPath string, queue []queueEntry, watch bool) ([]Contender, error) {
	znodes := make([]*treewalk.Entry[*reading], len(queue))
	for i, entry := range queue {
		znodes[i] = &treewalk.Entry[*reading]{Path: path.Join(lockPath, entry.name)}
	}
	for batch := range slices.Chunk(znodes, readBatchSize) {
		if err := readBatch(ctx, conn, batch, watch, func(string) bool { return false }); err != nil {
			return nil, err
		}
	}
	var all []Contender
	var remaining []queueEntry
	for i, entry := range queue {
		contender := Contender{Path: znodes[i].Path, Limit: entry.limit}
		data, stat, err := znodes[i].Value.data, znodes[i].Value.stat, znodes[i].Value.err
		if errors.Is(err, wire.NoNode) {
			continue
		}
		if err != nil {
			return nil, err
		}
		contender.Token, contender.Session, contender.Since = int64(stat.Czxid), wire.SessionID(stat.EphemeralOwner), time.UnixMilli(stat.Mtime)
		contender.Label = string(data)
		contender.Holding = true // other libraries record no grant, so only the position tells
		if d, ok := decodeContender(data); ok {
			contender.Host, contender.PID, contender.Label = d.Host, d.PID, d.Label
			contender.Holding = d.Held || d.ReadOnly
		}
		all, remaining = append(all, contender), append(remaining, entry)
	}
	for i := countHolders(remaining); i < len(all); i++ {
		all[i].Holding = false
	}
	return all, nil
}
