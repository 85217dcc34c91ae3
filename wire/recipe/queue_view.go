package recipe

import "slices"

// queueView is what a waiter knows of the contenders ahead of it. Every one that still exists is in the view, because
// nobody can join ahead of a waiter. So the waiter may take the lock as soon as the view alone permits that.
type queueView struct {
	ahead []queueEntry // in the order of arrival; some may have left
	self  queueEntry
	// gapStart is the first sequence number of the entry without a name, if ahead has one. That entry stands for all
	// contenders up to its own sequence number, so that the memory of n waiters does not grow as n².
	gapStart int64
}

// newQueueView keeps the front of a queue, where a holder may stay for long, and the contenders near the waiter.
func newQueueView(queue []queueEntry, position int) queueView {
	v := queueView{self: queue[position]}
	front, near := min(v.self.limit, position), 4*min(v.self.limit, position)+8
	if position <= front+near {
		v.ahead = slices.Clone(queue[:position])
		return v
	}
	v.gapStart = queue[front].sequence
	gap := queueEntry{sequence: queue[position-near-1].sequence, limit: 1}
	v.ahead = slices.Concat(queue[:front], []queueEntry{gap}, queue[position-near:position])
	return v
}

func (e queueEntry) isGap() bool { return e.name == "" }

// blockers returns the fewest contenders directly ahead that suffice to keep the waiter waiting: one for a mutex, and n for a
// semaphore with n holders. Its turn cannot come before one of them has left, so it depends on no action of another
// waiter, which may be dead. There are none if its turn has come.
func (v *queueView) blockers() []queueEntry {
	limit := v.self.limit
	for first, entry := range slices.Backward(v.ahead) {
		limit = min(limit, entry.limit)
		if len(v.ahead)-first >= limit {
			return slices.Clone(v.ahead[first:])
		}
	}
	return nil
}

func (v *queueView) remove(gone queueEntry) {
	v.ahead = slices.DeleteFunc(v.ahead, func(entry queueEntry) bool { return entry == gone })
}

// learn drops the contenders that had left when one of the blockers was granted the lock.
func (v *queueView) learn(blocker queueEntry, data contenderData) {
	recordsAhead := blocker.limit == 1 || data.Ahead != nil // nobody is ahead of the holder of a mutex
	if !data.Held || !recordsAhead {
		return
	}
	distances := slices.Sorted(slices.Values(data.Ahead))
	v.ahead = slices.DeleteFunc(v.ahead, func(entry queueEntry) bool {
		nearest, farthest := blocker.sequence-entry.sequence, blocker.sequence-entry.sequence
		if entry.isGap() {
			farthest = blocker.sequence - v.gapStart
		}
		i, _ := slices.BinarySearch(distances, nearest)
		isRecorded := i < len(distances) && distances[i] <= farthest
		return entry.sequence < blocker.sequence && !isRecorded
	})
}

// distances returns contenderData.Ahead for a waiter whose turn has come.
func (v *queueView) distances() []int64 {
	distances := make([]int64, len(v.ahead))
	for i, entry := range v.ahead {
		distances[i] = v.self.sequence - entry.sequence
	}
	return distances
}
