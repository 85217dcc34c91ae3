package origin

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestIsLateClone_OnlyOnceAnEnsembleHasWrittenAfterItsRecords(t *testing.T) {
	z := wire.MakeZxid
	imported := peermsg.EpochHistory{{Number: 7}, {First: 2, Number: 7}}
	another := peermsg.EpochHistory{{Number: 8}, {First: 2, Number: 8}}
	grown := func(h peermsg.EpochHistory, from, last wire.Zxid) Log {
		return Log{History: h.AppendAfter(from, peermsg.LeaderTenure{First: 3, Number: 9}), LastZxid: last}
	}
	clone := Log{History: imported, LastZxid: z(2, 5)}
	reelected := grown(imported, z(2, 9), z(3, 2))
	reelected.History = reelected.History.AppendAfter(z(3, 2), peermsg.LeaderTenure{First: 4, Number: 10})
	for name, c := range map[string]struct {
		clone, member Log
		want          bool
	}{
		"an older clone":                 {clone: clone, member: grown(imported, z(2, 9), z(3, 1)), want: true},
		"an identical clone":             {clone: clone, member: grown(imported, z(2, 5), z(3, 1)), want: true},
		"the ensemble has not written":   {clone: clone, member: grown(imported, z(2, 9), z(2, 9))},
		"the ensemble lacks its records": {clone: clone, member: grown(imported, z(2, 4), z(3, 1))},
		"another import":                 {clone: clone, member: grown(another, z(2, 9), z(3, 1))},
		"no import":                      {clone: Log{LastZxid: 5}, member: grown(nil, 9, z(3, 1))},
		"it has a leader's record":       {clone: Log{History: imported, LastZxid: z(3, 1)}, member: reelected},
	} {
		if got := IsLateClone(c.clone, c.member); got != c.want {
			t.Errorf("%s: IsLateClone = %t, want %t", name, got, c.want)
		}
	}
}
