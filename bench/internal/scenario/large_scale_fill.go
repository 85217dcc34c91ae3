package scenario

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/bench/internal/load"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// fillsOffline reports whether fill writes the servers' files. Apache ZooKeeper is always filled by a client.
func (w *RunEnv) fillsOffline() bool { return w.OfflineFill && w.Target == load.Troupe }

// fill grows a tree to n znodes on the given servers, which must be all that are running. An offline fill replaces
// their data, and restarts them.
func (w *RunEnv) fill(ctx context.Context, tree *loadgen.LargeTree, n int, all []*servers.Server) error {
	if !w.fillsOffline() {
		return tree.GrowTo(ctx, all[0].Addr, n)
	}
	nodes, now := tree.GrowOffline(n), time.Now()
	for _, s := range all {
		if err := s.Kill(); err != nil {
			return err
		}
	}
	for _, s := range all {
		if err := importTree(ctx, filepath.Join(s.Dir, "data"), nodes, now); err != nil {
			return err
		}
		if err := trustImportedData(filepath.Join(s.Dir, "zoo.cfg")); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var err error
	for _, s := range all {
		err = errors.Join(err, s.StartWithoutWaiting())
	}
	for i := 0; i < len(all) && err == nil; i++ {
		err = all[i].WaitServing(ctx)
	}
	return err
}

// trustImportedData keeps the imported data from passing for an unfinished migration. A server without data refuses the key.
func trustImportedData(zooCfg string) error {
	const line = "trustCopiedData=true\n"
	text, err := os.ReadFile(zooCfg)
	if err != nil || bytes.HasSuffix(text, []byte(line)) {
		return err
	}
	return os.WriteFile(zooCfg, append(text, "\n"+line...), 0o600)
}

// importTree replaces a stopped server's data by the given znodes.
func importTree(ctx context.Context, dataDir string, nodes iter.Seq2[string, []byte], created time.Time) error {
	if err := os.RemoveAll(filepath.Join(dataDir, metadata.DirName)); err != nil {
		return err
	}
	const epoch = 2 // the checkpoint's epoch; its znodes get zxids of the previous epoch
	c := &snapshot.Checkpoint{Zxid: wire.MakeZxid(epoch, 0), Digest: znode.New().Digest()}
	c.Nodes = func(yield func(string, []byte) bool) {
		packer, packed, zxid := schema.NewPacker(), []byte(nil), wire.MakeZxid(epoch-1, 0)
		for path, data := range nodes {
			zxid++
			z := schema.Znode{Data: data, ACL: &wire.OpenACL, Czxid: zxid, Mzxid: zxid, Pzxid: zxid, Ctime: created.UnixMilli(), Mtime: created.UnixMilli()}
			c.Digest += znode.Digest(path, &z)
			packed = packer.PackZnode(packed[:0], &z)
			if ctx.Err() != nil || !yield(path, packed) {
				return
			}
		}
	}
	err := persistence.Import(dataDir, "", persistence.Options{},
		&persistence.ImportedData{Checkpoint: c, SourceZxid: c.Zxid, AcceptedEpoch: epoch, CurrentEpoch: epoch})
	return errors.Join(err, ctx.Err())
}
