package sim

// onWatchEvent handles a watch event. Each watch fires once.
func (c *client) onWatchEvent(path string) {
	c.tracef("is told that %s has changed", path)
	if path == newsPath { // the only persistent watch
		return
	}
	for r := range c.watched {
		if r.path == path {
			c.w.result.WatchEvents++
			delete(c.watched, r)
			return
		}
	}
	c.w.fail(WatchSemantics, "client %d gets a watch event for %s, which it does not watch", c.id, path)
}

// checkWatch checks that a register that the client still watches has not changed: the event must precede any reply
// that shows the change.
func (c *client) checkWatch(r *register, version int32) {
	if at, watched := c.watched[r]; watched && version != at {
		c.w.fail(WatchSemantics, "client %d sees version %d of %s, but has had no event for the watch that it set at version %d", c.id, version, r.path, at)
	}
}
