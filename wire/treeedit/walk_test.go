package treeedit

import (
	"slices"
	"strings"
	"testing"
)

func TestBatches_DeleteallSplitsMultisByCountAndSize(t *testing.T) {
	for _, c := range []struct {
		paths, length, maxRequests int
		want                       []int
	}{{5, 10, 2, []int{2, 2, 1}}, {4, 10, 2, []int{2, 2}}, {1000, 2000, 1000, []int{456, 456, 88}}, {2, DefaultBatchBytes, 1000, []int{1, 1}}, {0, 10, 2, nil}} {
		var got []int
		for _, b := range deleteBatches(slices.Repeat([]string{strings.Repeat("p", c.length)}, c.paths), BatchLimits{Deletes: c.maxRequests, Bytes: DefaultBatchBytes}) {
			got = append(got, len(b))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: batches = %v, want %v", c, got, c.want)
		}
	}
}

func TestWalk_ExpandsInZkCliOrders(t *testing.T) {
	children := map[string][]string{"r": {"a", "b"}, "a": {"a1", "a2"}, "a1": {"a1x"}, "b": {"b1"}}
	for order, want := range map[Order]string{BreadthFirst: "r a b a1 a2 b1 a1x", DepthFirst: "r a a1 a1x a2 b b1"} {
		var expanded []string
		err := Walk("r", order, 1, func(parents []string) ([]string, error) {
			expanded = append(expanded, parents...)
			return children[parents[0]], nil
		})
		if got := strings.Join(expanded, " "); got != want || err != nil {
			t.Errorf("order %d expands %s, %v; want %s", order, got, err, want)
		}
	}
}
