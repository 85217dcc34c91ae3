package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/persistence/zookeeper"
	"troupe/wire/client"
	"troupe/wire/schema"
)

// Options are the options of Trees.
type Options struct {
	Path  string // the root of the subtree to compare
	Limit int    // the most differences to return; 0 for all
	Log   zerolog.Logger
	// IdentityFor returns the credentials for running servers at a connect string, which is "" for the server of a zoo.cfg.
	IdentityFor func(servers string) (*remote.Identity, error)
	// OpenBackup opens a backup's location, with the user's timeline and S3 options.
	OpenBackup func(location string) (*backup.Store, error)
}

func open(ctx context.Context, name string, o Options) (source, error) {
	info, err := os.Stat(name)
	switch {
	case backup.IsURL(name), err == nil && info.IsDir() && isBackup(name):
		return readBackup(name, o)
	case err != nil && !strings.Contains(name, "/"):
		id, err := o.IdentityFor(name)
		if err != nil {
			return nil, err
		}
		options, auth := id.ClientOptions()
		if options.Servers, _, err = client.ParseServers(name); err != nil {
			return nil, err
		}
		if isAnonymous := options.TLS == nil && options.Login == nil && len(auth) == 0; isAnonymous && len(options.Servers) == 1 {
			if own, ok := target.LocalCredentialsAt(ctx, options.Servers[0]); ok {
				options = own
			}
		}
		return dial(ctx, options, auth)
	case err != nil && hasChroot(name):
		return nil, errors.New("compare does not apply a chroot: give the subtree with --path")
	case err != nil:
		return nil, err
	case info.IsDir() && isSetAside(name):
		return readSetAside(ctx, name, o)
	case info.IsDir():
		if path := target.ConfigPathOf(ctx, name); path != "" {
			return open(ctx, path, o)
		}
		if backup.HasPartOfServerFiles(name) {
			return nil, errors.New("the directory has only a part of a server's data, which has a dataDir and a dataLogDir: give its zoo.cfg")
		}
		cfg := config.Default()
		cfg.DataDir, cfg.DataLogDir = name, name
		return readStored(&cfg, o)
	}
	cfg, err := config.LoadPartial(name)
	if err != nil {
		return nil, err
	}
	if _, running, err := datadir.LockHolder(cfg.DataDir); err == nil && running {
		return dialConfigured(ctx, name, o)
	}
	return readStored(&cfg, o)
}

// dialConfigured connects to the running server of a zoo.cfg, with that server's credentials unless the user has given any.
func dialConfigured(ctx context.Context, path string, o Options) (source, error) {
	cfg, _, err := target.LoadAsAnyUser(ctx, path)
	if err != nil {
		return nil, err
	}
	t := target.Of(cfg)
	if t.ID, err = o.IdentityFor(""); err != nil {
		return nil, err
	}
	options, auth, err := t.SessionOptions(ctx)
	if err != nil {
		return nil, err
	}
	options.Servers = options.Servers[:1] // another member's tree may differ
	return dial(ctx, options, auth)
}

// hasChroot reports whether a source that is no file has the form HOST:PORT/CHROOT.
func hasChroot(source string) bool {
	servers, _, _ := strings.Cut(source, "/")
	return strings.Contains(servers, ":")
}

// readStored reads the data directories of a stopped server.
func readStored(cfg *config.Config, o Options) (source, error) {
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	if err != nil {
		return nil, err
	}
	if !standing.HasData {
		if isBackup(cfg.DataDir) {
			return readBackup(cfg.DataDir, o)
		}
		tree, err := readZooKeeperFiles(cfg, o.Log)
		if err == nil && tree == nil {
			err = errors.New("the directory has no server data from Troupe or Apache ZooKeeper")
		}
		return storedTree{tree}, err
	}
	data, err := logreplay.ReadOfflineData(cfg, persistence.Options{}, o.Log)
	if err := errors.Join(err, datadir.ReturnToOwner(cfg)); err != nil {
		return nil, err
	}
	return storedTree{data.Tree}, nil
}

// readZooKeeperFiles returns the tree in Apache ZooKeeper's files, or nil if there are none. Unlike an import, it accepts a digest
// mismatch, because a comparison is how an operator judges such files.
func readZooKeeperFiles(cfg *config.Config, log zerolog.Logger) (*znode.Tree, error) {
	if cfg.TrustCopied {
		tree, _, err := importer.CheckImport(cfg, persistence.Options{}, log)
		return tree, err
	}
	files, err := zookeeper.FindFiles(cfg.DataDir, cfg.DataLogDir)
	if files == nil || err != nil {
		return nil, err
	}
	files.LimitReader = importer.NewMemoryLimitedReader
	var restorer *znode.Restorer
	found, err := files.Load(func() zookeeper.Tree {
		restorer = znode.NewRestorer(zookeeper.SessionPassword)
		return restorer
	}, func(zookeeper.Progress) {})
	const trust = "To compare only what these files have, give a zoo.cfg with this dataDir and trustCopiedData=true"
	switch {
	case err != nil:
		return nil, err
	case found.NoLog && files.ExportedZxid != found.Zxid:
		return nil, fmt.Errorf("%s has no transaction log, so the writes after that snapshot are missing: "+
			"give ZooKeeper's zoo.cfg, which has its dataLogDir. %s", found.Snapshot, trust)
	case found.SkippedZxid > found.Zxid:
		return nil, fmt.Errorf("the snapshot at zxid %v is damaged, and the other files end at zxid %v. %s", found.SkippedZxid, found.Zxid, trust)
	case found.DigestMismatch.Zxid != 0:
		log.Warn().Str("code", "import_digest_mismatch").Stringer("zxid", found.DigestMismatch.Zxid).
			Msg("the tree in these files does not match the digest in ZooKeeper's transaction log")
	}
	return restorer.Tree(found.Zxid, nil), nil
}

// isBackup reports whether a directory is a backup, whose snapshots look like those of Apache ZooKeeper.
func isBackup(dir string) bool {
	return backup.IsBackupDir(dir) && !backup.HasServerFiles(filepath.Join(dir, metadata.DirName))
}

// readBackup rebuilds the last state of a backup.
func readBackup(location string, o Options) (source, error) {
	store, err := o.OpenBackup(location)
	if err != nil {
		return nil, err
	}
	tree, digestMismatch, err := store.LatestTree()
	if digestMismatch != nil {
		o.Log.Warn().Str("code", "backup_digest_mismatch").Err(digestMismatch).Msg("the backup's tree does not match the digest that the server had")
	}
	return storedTree{tree}, err
}

// storedTree is a tree that was loaded from files.
type storedTree struct{ *znode.Tree }

func (t storedTree) close(context.Context) {}

func (t storedTree) walk(ctx context.Context, root string, visit func(node)) (changed bool, err error) {
	t.WalkDepthFirst(root, func(path string, z schema.Znode, children int) bool {
		if znode.IsKeeperVirtualPath(path) {
			return false
		}
		n := node{path: path, data: z.Data, acl: *z.ACL, stat: z.Stat(children)}
		if path == keeperRoot {
			names, _ := t.Children(path)
			hideVirtual(&n, slices.Clone(names))
		}
		visit(n)
		return children > 0 && ctx.Err() == nil
	})
	return false, ctx.Err()
}

// isSetAside reports whether a directory is like troupe.before-<time>. ZooKeeper's dataDir may have a subdirectory "log" too.
func isSetAside(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "version-2"))
	return err != nil && backup.HasServerFiles(dir)
}

// readSetAside reads data that a server has set aside, and changes none of their files.
func readSetAside(ctx context.Context, dir string, o Options) (source, error) {
	dirs := []string{dir}
	if path := target.ConfigPathOf(ctx, filepath.Join(dir, "..")); path != "" {
		if cfg, err := config.LoadPartial(path); err == nil { // a log that is not found is reported below
			dirs = append(dirs, backup.InDataLogDir(&cfg, dir))
		}
	}
	parent, state, log, err := backup.SymlinkDataDirs(dirs...)
	if errors.Is(err, backup.ErrPartialData) {
		return nil, errors.New("the directory has only a part of the data: dataDir and dataLogDir each have a directory of this name. " +
			"Name the one in the dataDir of a running server, or copy the contents of both into one directory")
	}
	if err != nil {
		return nil, err
	}
	cfg := config.Default()
	cfg.DataDir, cfg.DataLogDir = state, log
	data, err := logreplay.ReadOfflineData(&cfg, unlocked.New().Options(), o.Log)
	if err := errors.Join(err, os.RemoveAll(parent)); err != nil { // removes only the symlinks
		return nil, err
	}
	return storedTree{data.Tree}, nil
}
