package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/cmdutil/target"
	"troupe/cmd/troupe/data/backup"
	"troupe/persistence"
	"troupe/persistence/unlocked"
	"troupe/wire/client"
)

// Options are the options of ReadTree.
type Options struct {
	Client client.Options // how to connect to running servers
	Auth   []string       // credentials, as in digest:super:PASSWORD
	Log    zerolog.Logger
}

// ReadTree reads a tree. source is a stopped server's data directory or zoo.cfg, a directory with data that a server has set
// aside, or the addresses of running servers.
func ReadTree(ctx context.Context, source string, o Options) (*Tree, error) {
	t := &Tree{Name: source, Nodes: make(map[string]Node)}
	info, err := os.Stat(source)
	switch {
	case err != nil && !strings.Contains(source, "/"):
		err = t.readLive(ctx, o)
	case err != nil && hasChroot(source):
		err = errors.New("compare reads whole trees, and does not apply a chroot: compare the outputs of 'troupe export --path' instead")
	case err != nil:
	case info.IsDir() && isSetAside(source):
		err = t.readSetAside(ctx, o)
	case info.IsDir():
		cfg := config.Default()
		cfg.DataDir, cfg.DataLogDir = source, source
		err = t.readStored(&cfg, o)
	default:
		var cfg config.Config
		cfg, err = config.LoadPartial(source)
		if err == nil {
			err = t.readStored(&cfg, o)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	t.hideVirtual()
	return t, nil
}

// hasChroot reports whether a source that is no file has the form HOST:PORT/CHROOT.
func hasChroot(source string) bool {
	servers, _, _ := strings.Cut(source, "/")
	return strings.Contains(servers, ":")
}

// readStored reads the data directories of a stopped server.
func (t *Tree) readStored(cfg *config.Config, o Options) error {
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	if err != nil {
		return err
	}
	trusting := *cfg
	trusting.TrustCopied = true // a comparison is how an operator judges doubtful files
	var tree *znode.Tree
	if standing.HasData {
		var s *logreplay.OfflineData
		s, err = logreplay.ReadOfflineData(cfg, persistence.Options{}, o.Log)
		if err == nil {
			tree = s.Tree
		}
		err = errors.Join(err, datadir.ReturnToOwner(cfg))
	} else if tree, _, err = importer.CheckImport(&trusting, persistence.Options{}, o.Log); err == nil && tree == nil {
		err = errors.New("the directory has no server data from Troupe or Apache ZooKeeper")
	}
	if err != nil {
		return err
	}
	t.addAll(tree)
	return nil
}

func (t *Tree) addAll(tree *znode.Tree) {
	for path, z := range tree.All() {
		_, children := tree.Lookup(path)
		t.add(path, z.Data, *z.ACL, z.Stat(children))
	}
}

// isSetAside reports whether a directory is like troupe.before-<time>. ZooKeeper's dataDir may have a subdirectory "log" too.
func isSetAside(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "version-2"))
	return err != nil && backup.HasServerFiles(dir)
}

// readSetAside reads data that a server has set aside, and changes none of their files.
func (t *Tree) readSetAside(ctx context.Context, o Options) error {
	dirs := []string{t.Name}
	if path := target.ConfigPathOf(ctx, filepath.Join(t.Name, "..")); path != "" {
		if cfg, err := config.LoadPartial(path); err == nil { // a log that is not found is reported below
			dirs = append(dirs, backup.InDataLogDir(&cfg, t.Name))
		}
	}
	parent, state, log, err := backup.SymlinkDataDirs(dirs...)
	if errors.Is(err, backup.ErrPartialData) {
		return errors.New("the directory has only a part of the data: dataDir and dataLogDir each have a directory of this name. " +
			"Name the one in the dataDir of a running server, or copy the contents of both into one directory")
	}
	if err != nil {
		return err
	}
	cfg := config.Default()
	cfg.DataDir, cfg.DataLogDir = state, log
	data, err := logreplay.ReadOfflineData(&cfg, unlocked.New().Options(), o.Log)
	if err == nil {
		t.addAll(data.Tree)
	}
	return errors.Join(err, os.RemoveAll(parent)) // removes only the symlinks
}

// maxReadAttempts is the maximum number of times that a tree is read if clients keep writing to it during the read.
const maxReadAttempts = 3

// readLive reads the tree of running servers.
func (t *Tree) readLive(ctx context.Context, o Options) error {
	servers, _, err := client.ParseServers(t.Name)
	if err != nil {
		return err
	}
	o.Client.Servers = servers
	conn, err := client.Dial(ctx, o.Client)
	if err != nil {
		return fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, o.Client))
	}
	defer func() { _ = conn.Close(ctx) }() // an error does not matter after the tree was read
	for _, auth := range o.Auth {
		scheme, secret, _ := strings.Cut(auth, ":")
		if err := conn.AddAuth(ctx, scheme, []byte(secret)); err != nil {
			return err
		}
	}
	features, err := conn.Features(ctx)
	if err != nil {
		return err
	}
	for range maxReadAttempts {
		if err := conn.Sync(ctx, "/"); err != nil {
			return err
		}
		before := conn.LastZxid()
		clear(t.Nodes)
		if err := t.readAll(ctx, conn, features); err != nil {
			return err
		}
		t.ChangedDuringRead = conn.LastZxid() != before
		if !t.ChangedDuringRead {
			return nil
		}
	}
	return nil
}
