package responder

// HasDroppedWatches reports whether watches of closed connections are still waiting to be freed.
func (c *Responder) HasDroppedWatches() bool { return c.table.watches.HasDroppedWatches() }

// ReclaimWatches frees a batch of the watches that closed connections have left behind. It takes about a millisecond.
func (c *Responder) ReclaimWatches() { c.table.watches.Reclaim() }
