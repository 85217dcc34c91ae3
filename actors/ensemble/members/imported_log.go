package members

import (
	"sync"

	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/origin"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// importedLog is the transaction log of the standalone ZooKeeper whose files this server has imported. An import keeps only the
// tree, so that log alone tells an older copy of those files from other data.
type importedLog struct {
	o       Options
	summary peermsg.ImportedLog // zero unless this server has imported such files

	mu     sync.Mutex
	hashes map[wire.Zxid]uint64 // a refused peer asks again and again, and each answer reads a whole log
}

// maxCachedHashes is more than the members of any ensemble, each of which asks for one zxid.
const maxCachedHashes = 256

// load summarizes the log for this server's handshakes.
func (l *importedLog) load(data *logreplay.Data) {
	if !origin.IsStandaloneImport(data.Log().EpochHistory(), data.OwnImportZxid) {
		return
	}
	l.summary.LastZxid = data.OwnImportZxid
	if logreplay.LogEnd(data.Log()) != data.OwnImportZxid { // peers now compare their logs with the ensemble's history
		return
	}
	l.summary.FirstZxid, l.summary.LastTxnHash = l.read(data.OwnImportZxid)
}

// read returns where the logs begin, and the hash of a transaction. Both are 0 if they are unknown.
func (l *importedLog) read(z wire.Zxid) (first wire.Zxid, hash uint64) {
	files, err := zookeeper.FindFilesIn(l.o.Persistence.Files, l.o.Config.DataDir, l.o.Config.DataLogDir)
	if err == nil && files != nil {
		first = files.FirstLoggedZxid()
		hash, err = files.TxnHash(z)
	}
	if err != nil { // the server has its own data by now, so that must stop neither it nor a link to a member
		l.o.Log.Warn().Str("code", "import_log_unreadable").Err(err).
			Msg("cannot read ZooKeeper's transaction log, so the imported data cannot be compared with other copies of those files")
	}
	return first, hash
}

// txnHash returns the hash of an imported transaction, or 0 if it is unknown.
func (l *importedLog) txnHash(z wire.Zxid) uint64 {
	if z > l.summary.LastZxid {
		return 0
	}
	if z == l.summary.LastZxid && l.summary.LastTxnHash != 0 { // an identical copy, which is the usual case
		return l.summary.LastTxnHash
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	hash, isCached := l.hashes[z]
	if isCached {
		return hash
	}
	if l.hashes == nil || len(l.hashes) >= maxCachedHashes {
		l.hashes = make(map[wire.Zxid]uint64)
	}
	_, l.hashes[z] = l.read(z)
	return l.hashes[z]
}
