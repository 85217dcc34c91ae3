package repair

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/datatest"
	"troupe/actors/config"
	rules "troupe/cluster/repair"
	"troupe/persistence"
)

func TestCheckRepairable_AllowsOnlyWhatLosesNoWrite(t *testing.T) {
	disabled := func(d *datatest.Disk) { d.Config.AutoRepair = false }
	trusts := func(d *datatest.Disk) { d.Config.TrustEmpty = true }
	repairedOften := func(d *datatest.Disk) {
		for range rules.MaxRepairs {
			d.DamageLog()
			damage, err := Inspect(d.Config, persistence.ErrDamaged)
			d.Must(err)
			_, err = damage.Apply(rules.Decision{Action: rules.Rebuild, Redundant: true}, rules.Automatic)
			d.Must(err)
			d.Write(1)
		}
	}
	for name, c := range map[string]struct {
		history steps
		later   time.Duration
		want    string
	}{
		"all writes can be read":       {history: steps{standalone, damagedLog}},
		"the only copy lacks writes":   {history: steps{standalone, lostTwoWrites}, want: "No other server has a copy"},
		"a side file":                  {history: steps{standalone, damagedSideFile}, want: "All writes can still be read"},
		"a member lacks writes":        {history: steps{member, lostTwoWrites}},
		"a member lacks its id":        {history: steps{member, lostID}},
		"it is switched off":           {history: steps{member, damagedLog, disabled}, want: "autoRepair.enabled=false"},
		"an emptied server would vote": {history: steps{member, damagedLog, trusts}, want: "trustEmptyServers=true"},
		"failing hardware":             {history: steps{standalone, repairedOften, damagedLog}, want: "failing hardware"},
		"those repairs are long ago":   {history: steps{standalone, repairedOften, damagedLog}, later: 2 * rules.RepairWindow},
		"a volume is not mounted": {history: steps{member, checkpointed, func(d *datatest.Disk) { d.Must(os.RemoveAll(d.Config.LogDir())) }},
			want: "mount"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			err := CheckRepairable(d.Config, startError(t, d), time.Now().Add(c.later))
			datatest.WantError(t, err, c.want)
			if err != nil && !errors.Is(err, persistence.ErrDamaged) {
				t.Errorf("%v does not wrap the damage", err)
			}
		})
	}
}

func TestCheckRepairable_LeavesOtherErrorsToTheOperator(t *testing.T) {
	cfg := build(t, steps{member}).Config
	for _, found := range []error{persistence.ErrDiskFull, persistence.ErrNewerFormat, persistence.NewMismatchError("state", "log", "ids")} {
		if err := CheckRepairable(cfg, found, time.Now()); err != found {
			t.Errorf("got %v, want %v", err, found)
		}
	}
}

func TestRepairCommand_PassesAnyPathThroughAShell(t *testing.T) {
	for _, path := range []string{"/etc/troupe/zoo.cfg", "my zoo.cfg", "-zoo.cfg", "a\"b\\c$d`e`.cfg"} {
		command := RepairCommand(&config.Config{File: path}, AcceptDataLossFlag)
		out, err := exec.Command("sh", "-c", `printf '%s\n' `+command).Output()
		got := strings.Replace(string(out), "--config=", "", 1)
		if want := fmt.Sprintf("troupe\nrepair\n%s\n%s\n", AcceptDataLossFlag, path); err != nil || got != want {
			t.Errorf("%s has the words %q (%v), want %q", command, got, err, want)
		}
	}
}
