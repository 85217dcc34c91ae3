package backup

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"slices"
	"sort"
	"strings"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// showBackup reports whether files without a manifest or its copy are those of a backup. Snapshots alone could be the
// data directory of Apache ZooKeeper, which must be neither restored nor cleaned up, or an unfinished first backup.
func showBackup(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, logDir+"/") || generationOf(name) > 1 })
}

// rebuildManifest makes a manifest from the files of a backup, or returns nil if there are none. The copy of the manifest
// may be outdated or missing. It supplies what the files cannot tell, such as digests and the cluster id, and spares
// reading the files that it lists. Every other file holds committed data, even if it was never published.
func rebuildManifest(dir storage) (*Manifest, error) {
	names, err := backupFiles(dir)
	if err != nil {
		return nil, err
	}
	outdated, err := readManifestCopy(dir)
	if err != nil || outdated.Format == 0 && !showBackup(names) {
		return nil, err
	}
	m := *outdated
	m.Snapshots, m.Logs, m.Reservations = nil, nil, nil
	for _, name := range names {
		m.Generation = max(m.Generation, generationOf(name))
	}
	if m.State == stateExpired {
		return &m, nil
	}
	progressOf(dir).Start("Rebuilding the manifest", 0, progress.UnitBytes)
	defer progressOf(dir).Stop()
	if err := m.addFiles(dir, names, outdated); err != nil {
		return nil, err
	}
	if len(m.Snapshots) == 0 {
		m.State, m.Logs, m.Time = statePending, nil, cmp.Or(m.Time, time.Unix(0, 0))
		return &m, nil
	}
	m.State = stateActive
	return &m, m.deriveTimes(dir, outdated)
}

// readManifestCopy returns the copy of the manifest, or an empty manifest if there is no usable one.
func readManifestCopy(dir storage) (*Manifest, error) {
	content, err := dir.manifestCopy()
	if err != nil && !isMissing(err) {
		return nil, err
	}
	m, err := parseManifest(dir, content)
	if errors.Is(err, errDamaged) {
		return new(Manifest), nil
	}
	return m, err
}

// addFiles lists the usable ones among the named files in the manifest.
func (m *Manifest) addFiles(dir storage, names []string, outdated *Manifest) error {
	slices.Sort(names)
	exists := func(name string) bool { _, found := slices.BinarySearch(names, name); return found }
	m.Snapshots = slices.DeleteFunc(slices.Clone(outdated.Snapshots), func(s SnapshotFile) bool { return !exists(s.File) })
	m.Logs = slices.DeleteFunc(slices.Clone(outdated.Logs), func(l LogFile) bool { return !exists(l.File) })
	listed := outdated.fileNames()
	for name := range listed {
		if _, err := dir.size(name); isStoreUnreachable(dir, err) && !isMissing(err) { // the listing alone does not prove that it is lost
			return err
		}
	}
	for _, name := range names {
		if g := generationOf(name); listed[name] || g > 0 && g <= outdated.Generation && !outdated.protects(name) {
			continue // known, or garbage
		}
		if err := m.examineFile(dir, name); err != nil && !errors.Is(err, errDamaged) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	slices.SortStableFunc(m.Snapshots, func(a, b SnapshotFile) int { return cmp.Compare(a.Zxid, b.Zxid) })
	m.Snapshots = slices.CompactFunc(m.Snapshots, func(a, b SnapshotFile) bool { return a.Zxid == b.Zxid })
	m.Logs = longestChain(m.Logs)
	for _, l := range outdated.Logs { // keep lost files at the end listed, so that a restore does not silently stop before them
		if len(m.Snapshots) > 0 && l.AfterZxid >= m.lastZxid() {
			m.Logs = append(m.Logs, l)
		}
	}
	return nil
}

// examineFile reads a snapshot or log, and appends its entry to the manifest.
func (m *Manifest) examineFile(dir storage, name string) (err error) {
	var zxid Zxid
	plain := plainName(name)
	if zxid.UnmarshalText([]byte(plain[strings.LastIndexByte(plain, '.')+1:])) != nil || plain != logName(zxid) && plain != snapshotName(zxid) {
		return damagedError(dir, "a file has an invalid name")
	}
	f, err := dir.open(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	in := &checksumReader{source: io.TeeReader(f, progressOf(dir)), hash: sha256.New()}
	l, s := LogFile{AfterZxid: zxid, LastZxid: zxid}, SnapshotFile{Zxid: zxid}
	var usable bool
	if plain == logName(zxid) {
		usable, err = l.fillFromContent(in)
	} else {
		usable = s.fillFromContent(in)
	}
	if _, unread := io.Copy(io.Discard, in); err != nil || unread != nil || in.failed != nil {
		return cmp.Or(in.failed, unread, err)
	}
	if size, err := dir.size(name); err != nil || size != in.bytes { // otherwise the cached listing has proven the size
		if err := dir.checkReceived(name, in.bytes); err != nil {
			return err
		}
	}
	entry := FileEntry{File: name, Bytes: in.bytes, SHA256: hex.EncodeToString(in.hash.Sum(nil))}
	l.FileEntry, s.FileEntry = entry, entry
	switch {
	case !usable:
		return damagedError(dir, "%s cannot be read", name)
	case plain == logName(zxid):
		m.Logs = append(m.Logs, l)
	default:
		m.Snapshots = append(m.Snapshots, s)
	}
	return nil
}

// fillFromContent fills in a log's entry from its content, and reports whether that is intact.
func (l *LogFile) fillFromContent(content io.Reader) (intact bool, err error) {
	for in := bufio.NewReaderSize(content, 64<<10); ; {
		r, _, err := readRecord(in, wire.Zxid(l.LastZxid))
		switch {
		case errors.Is(err, io.EOF):
			return l.LastZxid > l.AfterZxid, nil
		case errors.Is(err, persistence.ErrDamaged):
			return false, nil
		case err != nil:
			return false, err
		}
		l.add(r)
	}
}

// fillFromContent sets a snapshot's time to that of its newest znode, and reports whether the content is intact.
func (s *SnapshotFile) fillFromContent(content io.Reader) (intact bool) {
	var newest int64
	found, err := zookeeper.ReadSnapshot(content, &snapshotScanner{do: func(_ string, z *schema.Znode) { newest = max(newest, z.Mtime) }})
	s.Time = time.UnixMilli(newest).UTC()
	return err == nil && found.ConsistentAtZxid
}

// longestChain returns the logs that cover the most zxids without overlapping, with as few files as possible. Logs
// overlap if writers have competed, or if merged logs have not been removed yet.
func longestChain(logs []LogFile) (chain []LogFile) {
	slices.SortStableFunc(logs, func(a, b LogFile) int { return cmp.Compare(a.LastZxid, b.LastZxid) })
	type choice struct {
		zxids, files int64
		takes        bool // the best chain among the first i logs includes the last of them
		before       int  // the number of logs that end before that one begins
	}
	best := make([]choice, len(logs)+1)
	for i, l := range logs {
		before := sort.Search(i, func(j int) bool { return logs[j].LastZxid > l.AfterZxid })
		with := choice{best[before].zxids + int64(l.LastZxid-l.AfterZxid), best[before].files + 1, true, before}
		best[i+1] = choice{zxids: best[i].zxids, files: best[i].files}
		if with.zxids > best[i].zxids || with.zxids == best[i].zxids && with.files < best[i].files {
			best[i+1] = with
		}
	}
	for i := len(logs); i > 0; {
		if !best[i].takes {
			i--
			continue
		}
		chain, i = append(chain, logs[i-1]), best[i].before
	}
	slices.Reverse(chain)
	return chain
}

// deriveTimes sets the times and the last transaction of a rebuilt manifest.
func (m *Manifest) deriveTimes(dir storage, outdated *Manifest) error {
	listed := outdated.fileNames()
	for i := range m.Snapshots {
		if s := &m.Snapshots[i]; !listed[s.File] {
			if err := m.dateSnapshot(dir, s); err != nil && !errors.Is(err, errDamaged) {
				return err
			}
		}
	}
	m.Zxid = m.lastZxid()
	if m.Zxid == outdated.Zxid && !outdated.Time.IsZero() {
		return nil
	}
	m.Time, m.LastTxn = m.Snapshots[len(m.Snapshots)-1].Time, nil
	if n := len(m.Logs); n > 0 && m.Logs[n-1].LastZxid == m.Zxid {
		m.Time = m.Logs[n-1].Time
		err := m.Logs[n-1].forEachRecord(dir, 0, func(r *schema.Record) error {
			if r.Time > 0 {
				m.LastTxn = &TxnID{Zxid(r.Zxid), r.Time}
			}
			return nil
		})
		if err != nil && !errors.Is(err, errDamaged) {
			return err
		}
	}
	return nil
}

// dateSnapshot takes a snapshot's time from the log around its zxid. The newest znode does not show a later deletion.
func (m *Manifest) dateSnapshot(dir storage, s *SnapshotFile) error {
	i := slices.IndexFunc(m.Logs, func(l LogFile) bool { return l.AfterZxid <= s.Zxid && s.Zxid <= l.LastZxid })
	if i < 0 {
		return nil
	}
	return m.Logs[i].forEachRecord(dir, wire.Zxid(max(s.Zxid, 1)-1), func(r *schema.Record) error {
		if r.Time == 0 {
			return nil
		}
		if Zxid(r.Zxid) == s.Zxid {
			s.LastTxnMillis = r.Time
		}
		s.Time = time.UnixMilli(r.Time).UTC()
		return errStopReading
	})
}
