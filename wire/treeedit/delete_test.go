//go:build integration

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
