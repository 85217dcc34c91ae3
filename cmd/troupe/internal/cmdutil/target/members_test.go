package target

import (
	"errors"
	"net/http"
	"testing"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

func TestAskMembers_FailsWithTheMostUsefulError(t *testing.T) {
	down, stopped := output.Errorf(output.Unreachable, "down"), output.Errorf(output.NotRunning, "stopped")
	refused, badPassword := output.Errorf(output.NoAuth, "refused"), output.Errorf(output.AuthFailed, "bad password")
	for _, c := range []struct{ selected, other, want error }{
		{selected: down, other: refused, want: refused},
		{selected: stopped, other: refused, want: refused},
		{selected: stopped, other: down, want: stopped},
		{selected: refused, other: down, want: refused},
		{selected: badPassword, other: refused, want: badPassword},
	} {
		selected, other := MemberAdmin{IsTarget: true, Err: c.selected}, MemberAdmin{Err: c.other}
		for _, members := range [][]MemberAdmin{{selected, other}, {other, selected}} {
			if _, _, err := AskMembers[any](t.Context(), members, http.MethodGet, "sessions"); !errors.Is(err, c.want) {
				t.Errorf("the selected server is %q and another %q: got %q, want %q", c.selected, c.other, err, c.want)
			}
		}
	}
}
