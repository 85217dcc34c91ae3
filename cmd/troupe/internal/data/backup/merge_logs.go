package backup

import (
	"errors"
	"io"
	"slices"

	"troupe/cmd/troupe/internal/cmdutil/progress"
)

// A backup's log files are merged in tiers: a fixed number of adjacent files of one level become one file of the next
// level. A month of backups every 20 s then has about a hundred files, and each byte is rewritten at most three times.
const (
	mergeFiles = 32
	// maxMergeBytes keeps a merge short, because the next backup waits for it.
	maxMergeBytes = 256 << 20
)

// mergeableRun returns the bounds of the oldest run of logs that is due to be merged; they are equal if there is none.
// A run does not span a snapshot, so that retention can remove everything before it.
func (m *Manifest) mergeableRun() (first, end int) {
	for first < len(m.Logs) {
		bytes := m.Logs[first].Bytes
		for end = first + 1; end < len(m.Logs) && end-first < mergeFiles && m.continuesPrevious(end); end++ {
			bytes += m.Logs[end].Bytes
			if bytes > maxMergeBytes {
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

// continuesPrevious reports whether log i may be merged with log i-1.
func (m *Manifest) continuesPrevious(i int) bool {
	before, l := &m.Logs[i-1], &m.Logs[i]
	return l.AfterZxid == before.LastZxid && l.MergeLevel == before.MergeLevel && !before.Damaged && !l.Damaged &&
		!slices.ContainsFunc(m.Snapshots, func(s SnapshotFile) bool { return before.AfterZxid < s.Zxid && s.Zxid <= before.LastZxid })
}

// mergedLog returns the manifest entry for the concatenation of the logs, without a file name and checksum.
func mergedLog(logs []LogFile) LogFile {
	merged := logs[len(logs)-1]
	merged.FileEntry, merged.AfterZxid, merged.MergeLevel = FileEntry{}, logs[0].AfterZxid, merged.MergeLevel+1
	merged.MaxTxnMillis = 0
	for _, l := range logs {
		merged.Steady = merged.Steady && l.Steady && l.MinTxnMillis >= merged.MaxTxnMillis-toleratedStep
		merged.Bytes, merged.MaxTxnMillis = merged.Bytes+l.Bytes, max(merged.MaxTxnMillis, l.MaxTxnMillis)
		merged.MinTxnMillis = min(merged.MinTxnMillis, l.MinTxnMillis) // 0, for unknown, is the lowest
	}
	return merged
}

// compact merges the oldest run of logs that is due, under a suffix that the published manifest m has reserved. Other
// writers may publish meanwhile, so compact applies the result to the latest manifest. It returns that manifest, or nil if
// it is unknown, and the number of files that it has replaced.
func (m *Manifest) compact(dir storage, suffix string) (current *Manifest, replaced int, err error) {
	first, end := m.mergeableRun()
	logs := m.Logs[first:end]
	entry, failed, err := concatenate(dir, logs, logName(logs[0].AfterZxid)+suffix)
	current, unpublished := updateManifest(dir, func(now *Manifest) bool {
		if now.fileNames()[entry.File] {
			return false // an earlier publication has succeeded, and only its response was lost
		}
		replaced = 0
		if !dir.exclusive() && !now.protects(suffix) {
			return false
		}
		now.release(suffix)
		i := slices.IndexFunc(now.Logs, func(l LogFile) bool { return l.File == logs[0].File })
		sameFile := func(a, b LogFile) bool { return a.File == b.File }
		switch {
		case i < 0 || i+len(logs) > len(now.Logs) || !slices.EqualFunc(now.Logs[i:i+len(logs)], logs, sameFile):
			err = nil // retention has removed some of the logs
		case errors.Is(err, errDamaged):
			now.Logs[i+failed].Damaged = true
		case err == nil:
			merged := mergedLog(now.Logs[i : i+len(logs)])
			merged.FileEntry, replaced = entry, len(logs)
			now.Logs = slices.Replace(now.Logs, i, i+len(logs), merged)
			now.complete(workMerge, suffix)
		}
		return true
	})
	if unpublished != nil {
		return nil, 0, errors.Join(err, unpublished)
	}
	return current, replaced, err
}

// concatenate copies logs into one new file. If one cannot be read, it returns its index with the error.
func concatenate(dir storage, logs []LogFile, name string) (entry FileEntry, failed int, err error) {
	progressOf(dir).Start("Merging logs", 0, progress.UnitBytes)
	from, to := io.Pipe()
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for i := range logs {
			if err := logs[i].read(dir, func(in io.Reader) error { _, err := io.Copy(to, in); return err }); err != nil {
				failed = i
				to.CloseWithError(err)
				return
			}
		}
		to.Close()
	}()
	entry, err = putFile(dir, name, from)
	from.Close()
	<-stopped
	return entry, failed, err
}
