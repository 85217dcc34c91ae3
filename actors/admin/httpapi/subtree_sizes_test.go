package httpapi

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/data/tree/responder"
)

// If a scan fails, every caller that waits for it gets the error, not only the one that started it.
func TestSizeScanner_ReportsFailureToAllWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failure := errors.New("the tree does not answer")
		s := newSizeScanner(func(uint32, int, time.Duration) (*responder.SubtreeSizes, error) {
			time.Sleep(time.Second)
			return nil, failure
		})
		var callers sync.WaitGroup
		for range 10 {
			callers.Go(func() {
				if _, err := s.subtrees(); !errors.Is(err, failure) {
					t.Errorf("subtrees() = %v, want %v", err, failure)
				}
			})
		}
		callers.Wait()
	})
}

func TestSizeScanner_ScansALargeTreeLessOften(t *testing.T) {
	for took, want := range map[time.Duration]int{time.Millisecond: 24, 2 * time.Second: 2} {
		synctest.Test(t, func(t *testing.T) {
			scans := 0
			s := newSizeScanner(func(uint32, int, time.Duration) (*responder.SubtreeSizes, error) {
				scans++
				time.Sleep(took)
				return new(responder.SubtreeSizes), nil
			})
			for range 24 {
				if _, err := s.subtrees(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second)
			}
			if scans != want {
				t.Errorf("a scan that takes %v runs %d times in two minutes, want %d", took, scans, want)
			}
		})
	}
}
