//go:build integration

package runner

import (
	"errors"
	"slices"
	"testing"
)

func TestInterleave_AlternatesTargetOrderAndStopsOnError(t *testing.T) {
	o, failed := Defaults(nil, 4), errors.New("failed")
	var got []int
	err := o.AlternateTargets(3, func(round, target int) error {
		got = append(got, target)
		if round == 2 && target == 1 {
			return failed
		}
		return nil
	})
	if want := []int{0, 1, 2, 2, 1, 0, 0, 1}; !slices.Equal(got, want) || !errors.Is(err, failed) {
		t.Errorf("got order %v and error %v; want %v and %v", got, err, want, failed)
	}
}
