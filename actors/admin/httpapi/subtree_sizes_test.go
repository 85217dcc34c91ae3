package httpapi

import (
	"errors"
	"testing"
)

// If a scan fails, every caller that waits for it gets the error, not only the one that started it.
func TestSizeScanner_ReportsFailureToAllWaiters(t *testing.T) {
	w := &sizeScan{done: make(chan struct{}), err: errors.New("the tree does not answer")}
	close(w.done)
	s := &sizeScanner{running: w}
	if _, err := s.subtrees(); !errors.Is(err, w.err) {
		t.Errorf("subtrees() = %v, want %v", err, w.err)
	}
}
