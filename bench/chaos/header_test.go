//go:build integration

package chaos

import (
	"slices"
	"testing"
)

func TestFlagsToRepeat_QuotesForTheShell(t *testing.T) {
	flags := New(nil).Flags()
	if err := flags.Parse([]string{"--seed=3", "--faults=scale,loss", "--binary=/it's here", "--tls"}); err != nil {
		t.Fatal(err)
	}
	want := []string{"--faults=scale,loss", `--binary="/it's here"`, "--tls=true"}
	if got := flagsToRepeat(flags); !slices.Equal(got, want) {
		t.Errorf("flags = %q, want %q", got, want)
	}
}
