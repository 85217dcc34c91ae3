package responder

// HasDroppedWatches reports whether watches of connections that have ended still take memory.
func (c *Responder) HasDroppedWatches() bool { return c.table.watches.NeedsReclaim() }

// ReclaimWatches frees some of those watches, in about a millisecond.
func (c *Responder) ReclaimWatches() { c.table.watches.Reclaim() }
