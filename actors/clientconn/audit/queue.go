package audit

// eventOverheadBytes and pathOverheadBytes estimate the memory of an event and of a path, beyond their text.
const eventOverheadBytes, pathOverheadBytes = 96, 16

// queue has the events that wait to be written.
type queue struct {
	events       []event
	textBytes    int    // memory of the events, excluding the paths of deleted ephemerals
	pathBytes    int    // memory of those paths
	added, taken uint64 // positions: how many events were ever added, and taken in full
}

func (q *queue) add(e event) {
	q.events = append(q.events, e)
	q.added++
	q.textBytes += eventOverheadBytes + len(e.text)
	for _, path := range e.deletedEphemerals {
		q.pathBytes += pathOverheadBytes + len(path)
	}
}

// take moves lines from the queue to the end of lines, until that has at least limit bytes.
func (q *queue) take(lines []byte, limit int) []byte {
	for len(q.events) > 0 && len(lines) < limit {
		e := &q.events[0]
		path := ""
		if len(e.deletedEphemerals) > 0 {
			path = e.deletedEphemerals[0]
			e.deletedEphemerals = e.deletedEphemerals[1:]
			q.pathBytes -= pathOverheadBytes + len(path)
		}
		lines = e.appendLine(lines, path)
		if len(e.deletedEphemerals) == 0 {
			q.textBytes -= eventOverheadBytes + len(e.text)
			*e = event{}
			q.events = q.events[1:]
			q.taken++
		}
	}
	return lines
}

// discard empties the queue, and returns how many lines its events had.
func (q *queue) discard() (lines int) {
	for _, e := range q.events {
		lines += max(1, len(e.deletedEphemerals))
	}
	*q = queue{added: q.added, taken: q.taken}
	return lines
}
