package httpapi

import "testing"

func TestLockHolders_OnlyLocksHaveThem(t *testing.T) {
	for _, c := range []struct {
		children []string
		want     int
	}{
		{[]string{"_c_ab-lock-0000000001", "_c_aa-lock-0000000002"}, 1},
		{[]string{"ab__lock__0000000001"}, 1},
		{[]string{"x-72057594037927936-0000000001"}, 1},
		{[]string{"_c_a-limit2-lock-0000000001", "_c_b-limit2-lock-0000000002", "_c_c-limit2-lock-0000000003"}, 2},
		{[]string{"_c_a-__READ__0000000001", "_c_b-__READ__0000000002", "_c_c-__WRIT__0000000003", "_c_d-__READ__0000000004"}, 2},
		{[]string{"instance-0000000001", "instance-0000000002"}, 0},
		{[]string{"member_0000000001"}, 0},
		{[]string{"block-0000000001"}, 0},
		{[]string{"_c_ab-latch-0000000001", "_c_aa-latch-0000000002"}, 1},
		{nil, 0},
	} {
		if got, err := lockHolders(nil, "/l", c.children); err != nil || len(got) != c.want {
			t.Errorf("lockHolders(%q) = %q, want the first %d", c.children, got, c.want)
		}
	}
}
