package livetree

import (
	"time"

	"troupe/wire"
)

const (
	// Writes that follow each other within burstGap are read together, for up to maxBurst.
	burstGap = 100 * time.Millisecond
	maxBurst = time.Second

	// A transaction of partBytes may be one part of a deployment. Each change counts with its path, its data and opBytes.
	partBytes = 16 << 10
	opBytes   = 48
	// The next part has partGap for each part so far, up to maxPartGap.
	partGap    = time.Second
	maxPartGap = 3 * time.Second
	// maxDeployment limits the wait for the last part.
	maxDeployment = time.Minute
)

// change is a difference between two states.
type change struct {
	path      string
	dataBytes int
	zxid      wire.Zxid // 0 for a deletion, whose zxid ZooKeeper does not tell
}

// deployment decides how long changes are held back, because more of the same deployment may follow. A writer that needs
// several requests fills them, and writes each znode once. So a large transaction prolongs the wait, unless it rewrites the
// znodes of an earlier one. A wrong decision costs a delay or a second reload, and never shows a state that did not exist.
type deployment struct {
	changed pathSet
	parts   int
	began   time.Time
	due     time.Time // when the changes are to be yielded
}

func (d *deployment) isEmpty() bool { return len(d.changed) == 0 }

func (d *deployment) add(changes []change, now time.Time) {
	if d.isEmpty() {
		*d = deployment{changed: pathSet{}, began: now, due: now}
	}
	fresh, rewritten := map[wire.Zxid]int{}, map[wire.Zxid]int{}
	for _, c := range changes {
		sizes := fresh
		if d.changed[c.path] {
			sizes = rewritten
		}
		sizes[c.zxid] += len(c.path) + c.dataBytes + opBytes
		d.changed[c.path] = true
	}
	newParts := countParts(fresh)
	d.parts += newParts
	switch {
	case countParts(rewritten) > 0, now.Sub(d.began) >= maxDeployment:
		d.due = now
	case newParts > 0:
		d.due = now.Add(min(time.Duration(d.parts)*partGap, maxPartGap))
	}
}

func countParts(sizes map[wire.Zxid]int) (parts int) {
	for _, size := range sizes {
		if size >= partBytes {
			parts++
		}
	}
	return parts
}
