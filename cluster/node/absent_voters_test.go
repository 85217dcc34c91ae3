package node

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestAbsentVoters_AreStoredAtOnceAndAnnouncedIfStillAbsentAfterInitLimit(t *testing.T) {
	stored := StoreAbsentVoters{ids{2}}
	for name, c := range map[string]struct {
		selfManaged, linksBefore, linksAfter bool
		want                                 []Effect
	}{
		"it stays absent":        {want: []Effect{stored, ReportAbsentVoters{ids{2}}}},
		"it links a moment late": {linksAfter: true, want: []Effect{stored}},
		"it has just linked":     {linksBefore: true},
		"self-managed":           {selfManaged: true},
	} {
		m := New(Options{Self: self, ProbeInterval: time.Second, InitTimeout: 10 * time.Second, SelfManaged: c.selfManaged})
		if c.linksBefore {
			m.PeerConnected(2, 0, false)
		}
		got := m.Elected(0, self, 2)
		if c.linksAfter {
			m.PeerConnected(2, 0, false)
		}
		for range 20 {
			got = append(got, m.Tick(facts(1, 2, self))...)
		}
		got = slices.DeleteFunc(got, func(e Effect) bool {
			return !has[StoreAbsentVoters]([]Effect{e}) && !has[ReportAbsentVoters]([]Effect{e})
		})
		if len(got)+len(c.want) > 0 && !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: effects = %v, want %v", name, got, c.want)
		}
	}
}
