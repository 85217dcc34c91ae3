package zookeeper

import "troupe/wire"

// LogWithWriteAfter returns the path of a log in which a client has changed the tree after a zxid, or "". What a server does
// by itself does not count: it expires sessions and deletes containers soon after any start. Nor does a mere session.
func (f *Files) LogWithWriteAfter(than wire.Zxid) (string, error) {
	first := 0 // the log that has that zxid
	for i, one := range f.logs {
		if one.zxid <= than {
			first = i
		}
	}
	for _, one := range f.logs[first:] {
		mayFollowPurgedLogs := f.logs[0].zxid > than && len(f.snapshots) > 0 && f.snapshots[len(f.snapshots)-1].zxid > than
		found, err := hasTxn(one.path, func(t *Txn) bool { return t.Zxid > than && (mayFollowPurgedLogs || t.isClientWrite()) })
		if found {
			return one.path, nil
		}
		if err != nil && one.zxid > than { // damage in an earlier log says nothing about later writes
			return "", err
		}
	}
	return "", nil
}

func (t *Txn) isClientWrite() bool {
	return len(t.Ops) > 0 && t.Session != 0 && t.Type != wire.OpCloseSession
}

func hasTxn(path string, matches func(*Txn) bool) (bool, error) {
	in, err := openLog(path)
	if err != nil {
		return false, err
	}
	defer in.close()
	for {
		if t, err := in.next(); t == nil || err != nil || matches(t) {
			return t != nil, err
		}
	}
}

// Paths returns the snapshots and the logs.
func (f *Files) Paths() (snapshots, logs []string) {
	for _, one := range f.snapshots {
		snapshots = append(snapshots, one.path)
	}
	for _, one := range f.logs {
		logs = append(logs, one.path)
	}
	return snapshots, logs
}

// CheckUnchanged returns an error if a file was changed or added since FindFiles.
func (f *Files) CheckUnchanged() error { return f.checkUnchanged() }
