//go:build integration

package loadgen

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
)

type fake struct {
	addrs []string
	open  *atomic.Int64
}

func (f *fake) Close(context.Context) error { f.open.Add(-1); return nil }

func TestOpenAll_SpreadsClientsOverServers(t *testing.T) {
	var open atomic.Int64
	const n = 3*maxParallelDials + 1
	all, err := OpenAll(n, []string{"a", "b", "c"}, func(i int, addrs []string) (*fake, error) {
		open.Add(1)
		return &fake{addrs, &open}, nil
	})
	if err != nil || len(all) != n || open.Load() != n {
		t.Fatalf("got %d clients, %v; want all clients connected", len(all), err)
	}
	for i, want := range [][]string{{"a", "b", "c"}, {"b", "c", "a"}, {"c", "a", "b"}, {"a", "b", "c"}} {
		if !slices.Equal(all[i].addrs, want) {
			t.Errorf("client %d has %v, want %v", i, all[i].addrs, want)
		}
	}
	if err := CloseAll(t.Context(), all); err != nil || open.Load() != 0 {
		t.Errorf("after CloseAll, %d clients are open (error %v), want none", open.Load(), err)
	}
}

// TestOpenAll_ReturnsOpenClientsOnFailure: the open clients are returned together with the error, so that the caller
// can close them.
func TestOpenAll_ReturnsOpenClientsOnFailure(t *testing.T) {
	full := errors.New("full")
	all, err := OpenAll(5, []string{"a"}, func(i int, addrs []string) (*fake, error) {
		if i == 2 {
			return nil, full
		}
		return &fake{addrs: addrs}, nil
	})
	if !errors.Is(err, full) || len(all) != 4 || slices.Contains(all, nil) {
		t.Errorf("got %v, %v; want the error and the 4 clients that did connect", all, err)
	}
}
