package zookeeper

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"troupe/wire"
)

// Progress reports how much Load has read.
type Progress struct {
	File              string
	Bytes, TotalBytes int64 // bytes read, and the file's size
	Nodes             int   // znodes read from a snapshot
	Transactions      int   // transactions replayed
}

// LoadResult describes what Load has found.
type LoadResult struct {
	Zxid              wire.Zxid // zxid of the last transaction
	Snapshot          string    // path of the snapshot that was read; "": there was none
	SkippedSnapshots  []error   // why newer snapshots were skipped
	SkippedZxid       wire.Zxid // the latest transaction that the name of a skipped snapshot proves; 0 if there is none
	Nodes             int       // znodes in the snapshot
	Transactions      int       // transactions replayed on top of the snapshot
	TornLog           string    // path of the last log if it ends with an incomplete transaction, else ""
	TornLogOffset     int64     // file offset of the incomplete last transaction
	NoLog             bool      // there is a snapshot, but no log
	HasConfigNode     bool      // the data have /zookeeper/config, which ZooKeeper 3.4 lacks
	RemovedEphemerals int       // ephemerals that were removed because their sessions had ended
	ComparedDigests   int       // the stored digests that were compared with the loaded tree
	DigestMismatch    DigestMismatch
	// PathsWithoutACL are the paths of znodes whose ACL is missing in the files. No client may access them.
	PathsWithoutACL []string
}

// maxSnapshots bounds how many snapshots are tried, as in ZooKeeper servers.
const maxSnapshots = 100

// Load reads the newest valid snapshot, and replays the later transactions of the logs. The first callback returns an
// empty tree to fill; Load calls it again after a damaged snapshot, so only the last tree is valid. The second callback
// reports progress.
func (f *Files) Load(begin func() Tree, progress func(Progress)) (*LoadResult, error) {
	l := &loadState{files: f, progress: progress, result: new(LoadResult)}
	if err := l.loadSnapshot(begin); err != nil {
		return nil, err
	}
	if err := l.replayLogs(); err != nil {
		return nil, err
	}
	if l.result.Snapshot == "" && l.firstContradiction != "" {
		return nil, errBeginning(f.logs[0].path, fmt.Sprintf("a transaction is inconsistent with the state of %q", l.firstContradiction))
	}
	if l.result.Snapshot == "" && l.result.Transactions == 0 {
		return nil, &FileError{File: f.logs[0].path, Offset: -1, Problem: "there is no snapshot, and no complete transaction in the log",
			Remedy: "if the old server never had any data, move version-2 away; else restore its files from a backup"}
	}
	l.endExpired()
	l.result.HasConfigNode = l.hasConfigNode
	if f.AreInUse {
		return l.result, nil
	}
	return l.result, f.checkUnchanged()
}

// loadState is the state of a Load in progress.
type loadState struct {
	files    *Files
	progress func(Progress)
	result   *LoadResult
	*txnReplay
	fuzzyUntil     wire.Zxid // the snapshot may contain effects of transactions up to this zxid
	snapshotDigest uint64    // the tree digest stored in the snapshot, valid at the zxid in the previous field
	hasDigest      bool      // the snapshot contains a digest and its zxid
	lastFile       string    // path of the snapshot or log that had the last zxid loaded so far; "" if there is none yet
}

// loadSnapshot loads the newest valid snapshot.
func (l *loadState) loadSnapshot(begin func() Tree) error {
	if len(l.files.snapshots) == 0 {
		l.txnReplay = newReplay(begin())
		for _, path := range []string{"/", "/zookeeper"} { // these exist in every tree, and count in its digest
			l.digest.Add(path, l.tree.Lookup(path))
		}
		return nil
	}
	for i, s := range l.files.snapshots {
		if i == maxSnapshots {
			break
		}
		l.txnReplay = newReplay(begin())
		found, err := l.read(s)
		if err == nil {
			l.lastFile = s.path
			l.result.Snapshot = s.path
			l.result.Zxid = s.zxid
			l.result.Nodes = found.nodes
			l.fuzzyUntil = found.fuzzyUntil
			l.snapshotDigest = found.digest
			l.hasDigest = found.fuzzyUntil >= s.zxid && found.fuzzyUntil > 0
			return l.checkLogless(s)
		}
		var t *FileError
		if !errors.As(err, &t) || t.cause != nil { // the file is not damaged, but cannot be read
			return err
		}
		l.result.SkippedSnapshots = append(l.result.SkippedSnapshots, err)
		if s.zxid.Counter() != 0 { // otherwise the zxid is the start of an epoch
			l.result.SkippedZxid = max(l.result.SkippedZxid, s.zxid)
		}
	}
	return l.result.SkippedSnapshots[0]
}

// checkLogless refuses snapshots without any transaction log, which usually means that dataLogDir is not set. It
// accepts a single self-contained snapshot, such as a copy or an export.
func (l *loadState) checkLogless(s file) error {
	if len(l.files.logs) > 0 {
		return nil
	}
	selfContained := !l.hasDigest || l.fuzzyUntil == s.zxid
	isCopy := s.zxid > 0 && len(l.files.snapshots) == 1 && selfContained
	hasWrites := max(s.zxid, l.newestChange) > 0
	if isCopy || hasWrites && l.files.MayLackLogs {
		l.result.NoLog = true
		if !isCopy { // the zxid of a tree is not below those of its znodes
			l.result.Zxid = max(s.zxid, l.newestChange)
		}
		return nil
	}
	otherwise := "if it never had any data, move version-2 away"
	if hasWrites {
		otherwise = "if they are lost, set trustCopiedData=true for one start, which imports the newest snapshot without the later writes"
	}
	return &FileError{File: l.files.directories()[len(l.files.directories())-1], Offset: -1, Problem: "there are snapshots, and no transaction log",
		Remedy: "set dataLogDir to the directory in which the old server had its logs; " + otherwise}
}

// read reads a snapshot.
func (l *loadState) read(s file) (snapshot, error) {
	in, err := os.Open(s.path)
	if err != nil {
		return snapshot{}, readError(s.path, err)
	}
	defer in.Close()
	r, err := decompress(s.path, in)
	if err != nil {
		return snapshot{}, errSnapshot(s.path, 0, err)
	}
	if l.files.LimitReader != nil {
		r = l.files.LimitReader(r)
	}
	at := func(offset int64, nodes int) {
		read, _ := in.Seek(0, io.SeekCurrent)
		l.progress(Progress{File: s.path, Bytes: read, TotalBytes: s.size, Nodes: nodes})
	}
	found, offset, err := l.load(r, at)
	var file *os.PathError
	if errors.As(err, &file) || errors.Is(err, ErrOutOfMemory) {
		return found, readError(s.path, err)
	}
	if err != nil {
		return found, errSnapshot(s.path, offset, err)
	}
	return found, nil
}

func errSnapshot(path string, offset int64, err error) error {
	return &FileError{File: path, Offset: offset, Problem: "the snapshot is incomplete: " + err.Error(), Remedy: "restore it from a backup, or an " +
		"older one with all logs since; or, in an ensemble, move version-2 of this server away, so that it copies everything from the others"}
}

// decompress returns a reader of a snapshot's uncompressed content. The file's name tells how it is compressed.
func decompress(name string, in io.Reader) (io.Reader, error) {
	switch {
	case strings.HasSuffix(name, ".gz"):
		return gzip.NewReader(in)
	case strings.HasSuffix(name, ".snappy"):
		return newSnappyReader(in)
	}
	return in, nil
}

// replayLogs replays all transactions that are later than the snapshot.
func (l *loadState) replayLogs() error {
	logs := l.files.logs
	for len(logs) > 1 && logs[1].zxid <= l.result.Zxid+1 {
		logs = logs[1:]
	}
	for _, one := range logs {
		if err := l.log(one); err != nil {
			return err
		}
	}
	return nil
}

func (l *loadState) log(f file) error {
	in, err := openLog(f.path)
	if err != nil {
		return err
	}
	defer in.close()
	in.last = max(l.result.Zxid, f.zxid) - 1
	for {
		t, err := in.next()
		if l.files.AreInUse && errors.Is(err, ErrChanged) && f == l.files.logs[len(l.files.logs)-1] {
			return nil
		}
		if err != nil {
			return err
		}
		if t == nil {
			break
		}
		if t.Zxid <= l.result.Zxid {
			continue
		}
		switch {
		case follows(l.result.Zxid, t.Zxid):
		case l.lastFile == "":
			return errBeginning(f.path, fmt.Sprintf("the log begins with transaction %v", t.Zxid))
		default:
			return errGap(l.lastFile, f.path, l.result.Zxid, t.Zxid)
		}
		l.apply(t)
		l.result.Zxid = t.Zxid
		l.compareDigest(t)
		l.result.Transactions++
		if l.result.Transactions%progressEvery == 0 {
			l.progress(Progress{File: f.path, Bytes: in.offset, TotalBytes: f.size, Transactions: l.result.Transactions})
		}
		l.lastFile = f.path
	}
	l.result.TornLog = ""
	if in.torn {
		l.result.TornLog = f.path
		l.result.TornLogOffset = in.offset
	}
	return nil
}

// follows reports whether no transaction is missing between two zxids: within an epoch they have no gaps, and
// an epoch's first counter is 0 or 1.
func follows(last, next wire.Zxid) bool {
	startsLaterEpoch := next.Epoch() > last.Epoch() && next.Counter() <= 1
	return next == last+1 || startsLaterEpoch
}

// compareDigest checks the tree's digest against the digest in the transaction that was just applied. It skips the check
// while the fuzzy snapshot may still contain effects of later transactions.
func (l *loadState) compareDigest(t *Txn) {
	switch {
	case l.hasDigest && t.Zxid < l.fuzzyUntil:
		return
	case l.hasDigest && t.Zxid == l.fuzzyUntil:
		l.check(t.Zxid, l.snapshotDigest)
	}
	if t.HasDigest {
		l.check(t.Zxid, t.Digest)
	}
}

func (l *loadState) check(z wire.Zxid, digest uint64) {
	l.result.ComparedDigests++
	l.result.DigestMismatch.Compare(z, &l.digest, digest)
}

// endExpired deletes the ephemerals of closed sessions, as ZooKeeper does at its start.
func (l *loadState) endExpired() {
	for _, id := range l.tree.MissingEphemeralOwners() {
		l.result.RemovedEphemerals += len(l.tree.Ephemerals(id))
		l.removeEphemerals(id, l.result.Zxid)
	}
	l.result.PathsWithoutACL = l.withoutACL()
}
