//go:build integration

package production

import (
	"testing"

	"troupe/bench/chaos"
)

func TestDrawProfile_AFlagChangesOnlyItsOwnSetting(t *testing.T) {
	drawn := Options{Options: new(chaos.Defaults())}
	drawn.DrawProfile(func(string) bool { return false })
	given := Options{Options: new(chaos.Defaults())}
	given.Voters = 7
	given.DrawProfile(func(flag string) bool { return flag == "servers" })
	want := drawn.Profile
	want.Voters = 7
	if given.Profile != want {
		t.Errorf("profile = %+v, want %+v", given.Profile, want)
	}
}
