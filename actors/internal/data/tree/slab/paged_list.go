package slab

// PagedList is a growing array of values without pointers. It allocates and frees whole pages, so that no
// change copies all values.
type PagedList[T any] struct {
	pages  [][]T
	length uint32
}

const (
	listPageBits   = 10
	listPageLength = 1 << listPageBits // number of values in a page
)

// At returns a pointer to value i, which is valid until the next Add or Pop.
func (l *PagedList[T]) At(i uint32) *T { return &l.pages[i>>listPageBits][i&(listPageLength-1)] }

// Add appends a value and returns its index.
func (l *PagedList[T]) Add(v T) (i uint32) {
	last := l.length >> listPageBits
	if last == uint32(len(l.pages)) {
		var page []T
		if last > 0 { // the first page starts small and grows, since most trees in tests are small
			page = make([]T, 0, listPageLength)
		}
		l.pages = append(l.pages, page)
	}
	l.pages[last] = append(l.pages[last], v)
	l.length++
	return l.length - 1
}

// Pop removes the last value and returns it. One empty page is kept for the next values.
func (l *PagedList[T]) Pop() (v T) {
	l.length--
	page := &l.pages[l.length>>listPageBits]
	end := len(*page) - 1
	v, *page = (*page)[end], (*page)[:end]
	if keep := int(l.length>>listPageBits) + 2; keep < len(l.pages) {
		l.pages[keep] = nil
		l.pages = l.pages[:keep]
	}
	return v
}
