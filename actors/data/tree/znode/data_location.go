package znode

// LocateData returns the page of memory that contains data, a value read from the znode at path, and the value's offset
// in that page. Many values can thus be referenced through one slice. If data is not the znode's current value, the
// page is data itself. The caller must not access the rest of the page.
func (t *Tree) LocateData(path string, data []byte) (page []byte, offset int) {
	if n := t.find(path); n != 0 && len(data) > 0 {
		page, offset = t.nodes.LocateData(n)
		if offset < len(page) && &page[offset] == &data[0] {
			return page, offset
		}
	}
	return data, 0
}
