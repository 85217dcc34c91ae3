package slab

// PagedList is a growing array of values without pointers. It allocates and frees whole pages, so that no
// change copies all values.
type PagedList[T any] struct {
	pages [][]T
	n     uint32
}

const (
	listBits = 10
	listPage = 1 << listBits // number of values in a page
)

// At returns a pointer to value i, which is valid until the next Add or Pop.
func (l *PagedList[T]) At(i uint32) *T { return &l.pages[i>>listBits][i&(listPage-1)] }

// Add appends a value and returns its index.
func (l *PagedList[T]) Add(v T) (i uint32) {
	last := l.n >> listBits
	if last == uint32(len(l.pages)) {
		var page []T
		if last > 0 { // the first page starts small and grows, since most trees in tests are small
			page = make([]T, 0, listPage)
		}
		l.pages = append(l.pages, page)
	}
	l.pages[last] = append(l.pages[last], v)
	l.n++
	return l.n - 1
}

// Pop removes the last value and returns it. One empty page is kept for the next values.
func (l *PagedList[T]) Pop() (v T) {
	l.n--
	page := &l.pages[l.n>>listBits]
	end := len(*page) - 1
	v, *page = (*page)[end], (*page)[:end]
	if keep := int(l.n>>listBits) + 2; keep < len(l.pages) {
		l.pages[keep] = nil
		l.pages = l.pages[:keep]
	}
	return v
}
