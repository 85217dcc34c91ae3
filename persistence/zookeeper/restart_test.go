package zookeeper

import (
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestShowRestart_TellsARestartFromAFullLog(t *testing.T) {
	for name, c := range map[string]struct {
		laterLogs    []int // the number of transactions in each
		ownTxns      int   // those that follow the mark in the log that has it
		awaitsNewLog bool
		want         bool
	}{
		"no new log":                     {ownTxns: 2},
		"full logs":                      {ownTxns: 3, laterLogs: []int{6, 1}},
		"a restart":                      {ownTxns: 2, laterLogs: []int{1}, want: true},
		"a restart after a full log":     {ownTxns: 3, laterLogs: []int{5, 1}, want: true},
		"the process's first log":        {awaitsNewLog: true, laterLogs: []int{1}},
		"a restart after that first log": {awaitsNewLog: true, laterLogs: []int{1, 1}, want: true},
	} {
		a := newApache(t, 1, false)
		write := func(count int) {
			for range count {
				a.open()
			}
		}
		write(1) // an earlier run's log
		a.restart(false)
		write(3)
		mark := Mark{Zxid: a.last, AwaitsNewLog: c.awaitsNewLog}
		write(c.ownTxns)
		for _, count := range c.laterLogs {
			a.restart(false)
			write(count)
		}
		files, err := FindFiles(filepath.Dir(a.dir), "")
		require.NoError(t, err)
		if got, err := files.ShowRestart(mark, RollPolicy{SnapCount: 10, SnapBytes: 1 << 30}); got != c.want || err != nil {
			t.Errorf("%s: ShowRestart = %t, %v; want %t", name, got, err, c.want)
		}
	}
}
