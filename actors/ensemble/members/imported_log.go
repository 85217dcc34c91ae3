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

// load summarizes the log. Damage in it must not stop a server that has its own data by now.
func (l *importedLog) load(data *logreplay.Data) {
	if !origin.IsStandaloneImport(data.Log().EpochHistory(), data.OwnImportZxid) {
		return
	}
	l.summary.LastZxid = data.OwnImportZxid
	if logreplay.LogEnd(data.Log()) != data.OwnImportZxid { // peers now compare their logs with the ensemble's history
		return
	}
	files, err := l.files()
	if err == nil && files != nil {
		l.summary.FirstZxid = files.FirstLoggedZxid()
		l.summary.LastTxnHash, err = files.TxnHash(data.OwnImportZxid)
	}
	if err != nil {
		l.o.Log.Warn().Str("code", "import_log_unreadable").Err(err).
			Msg("cannot read ZooKeeper's transaction log, so the imported data cannot be compared with other copies of those files")
	}
}

func (l *importedLog) files() (*zookeeper.Files, error) {
	return zookeeper.FindFilesIn(l.o.Persistence.Files, l.o.Config.DataDir, l.o.Config.DataLogDir)
}

// txnHash returns the hash of an imported transaction, or 0 if ZooKeeper's files lack it.
func (l *importedLog) txnHash(z wire.Zxid) (uint64, error) {
	if z > l.summary.LastZxid {
		return 0, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if hash, isCached := l.hashes[z]; isCached {
		return hash, nil
	}
	files, err := l.files()
	if files == nil || err != nil {
		return 0, err
	}
	hash, err := files.TxnHash(z)
	if err != nil {
		return 0, err
	}
	if l.hashes == nil || len(l.hashes) >= maxCachedHashes {
		l.hashes = make(map[wire.Zxid]uint64)
	}
	l.hashes[z] = hash
	return hash, nil
}
