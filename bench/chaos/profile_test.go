//go:build integration

package chaos

import "testing"

func TestDrawProfile_AFlagChangesOnlyItsOwnSetting(t *testing.T) {
	drawn := Defaults()
	drawn.drawProfile(func(string) bool { return false })
	given := Defaults()
	given.Voters = 7
	given.drawProfile(func(flag string) bool { return flag == "servers" })
	want := drawn.Profile
	want.Voters = 7
	if given.Profile != want {
		t.Errorf("profile = %+v, want %+v", given.Profile, want)
	}
}
