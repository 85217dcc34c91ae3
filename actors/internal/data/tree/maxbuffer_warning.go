package tree

// warnOfLargeZnodes logs the znodes that have come near jute.maxbuffer, or have exceeded it.
func (t *Tree) warnOfLargeZnodes() {
	maxBuffer := t.o.Keeper.MaxRequestSize
	for _, z := range t.o.Tree.TakeGrownZnodes() {
		w := limitWarning{path: z.Path, exceeded: z.ReplyBytes > maxBuffer}
		if !t.sizeWarnings.allow(w) {
			continue
		}
		log := t.o.Log.With().Str("path", pathForLog(z.Path)).Str("part", z.Part).Int("children", z.Children).
			Int("bytes", z.ReplyBytes).Int("percent", z.Percent).Int("jute.maxbuffer", maxBuffer).Logger()
		if w.exceeded {
			log.Warn().Str("code", "znode_over_maxbuffer").
				Msg("a znode's value or child list exceeds jute.maxbuffer, so Java clients cannot read it. " +
					"Shrink it, or raise jute.maxbuffer on the clients and the servers")
		} else {
			log.Warn().Str("code", "znode_near_maxbuffer").
				Msg("a znode's value or child list has reached 80 % of jute.maxbuffer, beyond which Java clients cannot read it. " +
					"'troupe top' lists the largest znodes")
		}
	}
}
