package session

import "troupe/wire"

// maxQueueChunk is the length from which a slice of queued replies is no longer appended to. Growing one slice for a
// million events would copy it again and again, and briefly take twice its memory.
const maxQueueChunk = 4096

// enqueue adds replies and events to those that wait for room in the output buffer.
func (s *Session) enqueue(replies []wire.Reply) {
	last := len(s.laterChunks) - 1
	switch {
	case len(replies) == 0:
	case len(s.queue) == 0:
		s.queue = replies
	case last < 0 && len(s.queue) < maxQueueChunk:
		s.queue = append(s.queue, replies...)
	default:
		s.chargeQueued(replies)
		if last >= 0 && len(s.laterChunks[last]) < maxQueueChunk {
			s.laterChunks[last] = append(s.laterChunks[last], replies...)
		} else {
			s.laterChunks = append(s.laterChunks, replies)
		}
	}
}

// dequeue removes the first reply from the queue.
func (s *Session) dequeue() {
	h := &s.usage
	if h.repliesCounted > 0 {
		h.repliesCounted--
		h.queued.Count--
		h.queued.Bytes -= int64(replyMemory(&s.queue[0]))
		h.changed = true
		if key, _ := sharedListSize(&s.queue[0]); key != nil {
			s.window.ReleaseSharedReply(key)
		}
	}
	s.queue[0] = wire.Reply{}
	s.queue = s.queue[1:]
	if len(s.queue) == 0 && len(s.laterChunks) > 0 {
		s.queue, s.laterChunks[0] = s.laterChunks[0], nil
		s.laterChunks = s.laterChunks[1:]
		h.repliesCounted = len(s.queue)
	}
}

// chargeQueued adds queued replies to the connection's memory usage.
func (s *Session) chargeQueued(replies []wire.Reply) {
	h := &s.usage
	for i := range replies {
		h.queued.Count++
		h.queued.Bytes += int64(replyMemory(&replies[i]))
		h.changed = true
		if key, bytes := sharedListSize(&replies[i]); key != nil {
			s.window.HoldSharedReply(key, int64(bytes))
		}
	}
}
