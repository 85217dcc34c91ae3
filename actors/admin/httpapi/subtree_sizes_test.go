package httpapi

import (
	"errors"
	"testing"
)

// Callers that wait for a scan which another caller has started get its error, too.
func TestSizeScanner_ReportsFailureToAllWaiters(t *testing.T) {
	w := &walk{done: make(chan struct{}), err: errors.New("the tree does not answer")}
	close(w.done)
	s := &sizeScanner{running: w}
	if _, err := s.subtrees(); !errors.Is(err, w.err) {
		t.Errorf("subtrees() = %v, want %v", err, w.err)
	}
}
