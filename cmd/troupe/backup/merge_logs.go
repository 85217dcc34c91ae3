package backup

import (
	"errors"
	"io"
	"slices"

	"troupe/cmd/troupe/progress"
)

// A backup's log files are merged in tiers: a fixed number of adjacent files of one level become one file of the next
// level. A month of backups every 20 s then has about a hundred files, and each byte is rewritten at most three times.
const (
	mergeFiles = 32
	// maxMergeBytes keeps a merge short, because the next backup waits for it.
	maxMergeBytes = 256 << 20
)

// mergeable returns the bounds of the oldest run of logs that is due to be merged; they are equal if there is none.
// A run does not span a snapshot, so that retention can remove everything before it.
func (m *Manifest) mergeable() (first, end int) {
	for first < len(m.Logs) {
		bytes := m.Logs[first].Bytes
		for end = first + 1; end < len(m.Logs) && end-first < mergeFiles && m.continues(end); end++ {
			if bytes += m.Logs[end].Bytes; bytes > maxMergeBytes {
				break
			}
		}
		// A run of logs that is followed by a log of a lower merge level may still grow, so it is not merged yet.
		if closed := end-first == mergeFiles || end < len(m.Logs) && m.Logs[end].MergeLevel >= m.Logs[first].MergeLevel; closed && end-first > 1 {
			return first, end
		}
		first = end
	}
	return 0, 0
}

// continues reports whether log i may be merged with log i-1.
func (m *Manifest) continues(i int) bool {
	before, l := &m.Logs[i-1], &m.Logs[i]
	return l.AfterZxid == before.LastZxid && l.MergeLevel == before.MergeLevel && !before.Damaged && !l.Damaged &&
		!slices.ContainsFunc(m.Snapshots, func(s SnapshotFile) bool { return before.AfterZxid < s.Zxid && s.Zxid <= before.LastZxid })
}

// mergedLog returns the manifest entry for the concatenation of the logs, without a file name and checksum.
func mergedLog(logs []LogFile) LogFile {
	merged := logs[len(logs)-1]
	merged.FileEntry, merged.AfterZxid, merged.MergeLevel = FileEntry{}, logs[0].AfterZxid, merged.MergeLevel+1
	for _, l := range logs {
		merged.Bytes, merged.MaxTxnMillis = merged.Bytes+l.Bytes, max(merged.MaxTxnMillis, l.MaxTxnMillis)
	}
	return merged
}

// compact merges one run of logs, and publishes the result. It returns the number of files that it has replaced.
func (m *Manifest) compact(dir storage) (int, error) {
	first, end := m.mergeable()
	if first == end {
		return 0, nil
	}
	logs := m.Logs[first:end]
	merged := mergedLog(logs)
	meter(dir).Start("Merging logs", 0, progress.UnitBytes)
	from, to := io.Pipe()
	stopped := make(chan struct{})
	var failed *LogFile
	go func() {
		defer close(stopped)
		for i := range logs {
			if err := logs[i].read(dir, func(in io.Reader) error { _, err := io.Copy(to, in); return err }); err != nil {
				failed = &logs[i]
				to.CloseWithError(err)
				return
			}
		}
		to.Close()
	}()
	var err error
	merged.FileEntry, err = putFile(dir, m.uniqueName(logName(merged.AfterZxid)), from)
	from.Close()
	<-stopped
	if errors.Is(err, errDamaged) { // mark the log file as damaged in the manifest; publishing fails if another writer has merged the file meanwhile
		failed.Damaged = true
		if unpublished := m.store(dir); unpublished != nil {
			return 0, unpublished
		}
	}
	if err != nil {
		return 0, err
	}
	m.Logs = slices.Replace(m.Logs, first, end, merged)
	if err := m.store(dir); err != nil {
		return 0, err
	}
	return end - first, nil
}
