package admission

// ReadsBacklogged reports whether requests are waiting for LaneCPU.
func (c *Controller) ReadsBacklogged() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lanes[LaneCPU].Backlogged()
}
