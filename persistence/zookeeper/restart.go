package zookeeper

import (
	"slices"
	"time"

	"troupe/wire"
)

// Mark is a moment in the life of a server's files.
type Mark struct {
	Time time.Time `json:"time"`
	Zxid wire.Zxid `json:"zxid"` // see EndZxid
	// AwaitsNewLog says that the running process had not written yet, so its first transaction begins a log.
	AwaitsNewLog bool `json:"awaits_new_log"`
}

// RollPolicy has the settings of a server that decide when it begins new files.
type RollPolicy struct {
	SnapCount, SnapBytes int64 // a log is full at a random point between half of one of these limits and the limit
	IsStandalone         bool  // a member also takes a snapshot after an election
}

// ShowRestart reports whether the files show that their server has restarted since a mark. A process begins a new log, and if
// it is standalone a snapshot, only at its start and when its log is full. So a restart at a full log goes unnoticed.
func (f *Files) ShowRestart(since Mark, policy RollPolicy) (bool, error) {
	hasFullLog := false
	for i, one := range f.logs {
		isLast := i == len(f.logs)-1
		isOfEarlierProcess := since.AwaitsNewLog && one.zxid <= since.Zxid
		if isOfEarlierProcess || !isLast && f.logs[i+1].zxid <= since.Zxid {
			continue
		}
		count := int64(0)
		isFull, err := hasTxn(one.path, func(*Txn) bool {
			count++
			return count > policy.SnapCount/2 || one.size > policy.SnapBytes/2
		})
		if err != nil {
			return false, err
		}
		if !isFull && !isLast {
			return true, nil
		}
		hasFullLog = hasFullLog || isFull
	}
	hasNewSnapshot := slices.ContainsFunc(f.snapshots, func(s file) bool { return s.zxid >= since.Zxid && s.modTime.After(since.Time) })
	return policy.IsStandalone && hasNewSnapshot && !hasFullLog, nil
}
