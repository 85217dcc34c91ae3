package slab

// LocateData returns the page that contains a node's data, and the data's offset in it. Only the data is immutable: the
// caller must not access the rest of the page.
func (s *Store) LocateData(n NodeID) (page []byte, offset int) {
	e := s.entry(n)
	r, page := s.record(e), s.pages.all[e.page].data
	return page[:cap(page)], int(e.offset) + len(r) - len(r.data())
}
