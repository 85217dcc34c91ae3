package localensemble

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/persistence/durable"
	"troupe/wire"
)

// secretName is the file in the ensemble's directory with the secret by which its
// servers authenticate each other.
const secretName = "quorum.secret"

// writeMissingFiles writes the files that do not exist yet. It returns an error if existing
// ones do not match the plan.
func writeMissingFiles(all []member) error {
	dir := filepath.Dir(all[0].dir)
	if err := durable.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory for the local ensemble: %w", err)
	}
	secret := filepath.Join(dir, secretName)
	random := make([]byte, 32)
	rand.Read(random) // never fails
	if err := writeNew(secret, hex.EncodeToString(random)+"\n", 0o600); err != nil {
		return err
	}
	for _, m := range all {
		if err := durable.MkdirAll(m.dataDir(), 0o755); err != nil {
			return fmt.Errorf("cannot create the data directory of %s: %w", m.name(), err)
		}
		err := errors.Join(writeNew(m.config(), m.zooCfg(all, secret), 0o644),
			writeNew(m.myIDFile(), fmt.Sprintln(m.id), 0o644))
		if err != nil {
			return err
		}
		if err := m.checkExisting(all); err != nil {
			return err
		}
	}
	return nil
}

// writeNew writes a file, unless it exists.
func writeNew(path, content string, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot create a configuration file for the local ensemble: %w", err)
	}
	_, err = f.WriteString(content)
	if err = errors.Join(err, f.Sync(), f.Close(), durable.SyncDir(filepath.Dir(path))); err != nil {
		return fmt.Errorf("cannot write a configuration file for the local ensemble: %w", err)
	}
	return nil
}

// checkExisting returns an error if a server's zoo.cfg and myid do not match the plan. Additional settings are allowed.
func (m member) checkExisting(all []member) error {
	cfg, _, err := config.Load(m.config())
	if err != nil {
		return err
	}
	listed := slices.EqualFunc(cfg.Servers, all, func(s membership.Server, other member) bool {
		return int(s.ID) == other.id && s.Host == host && s.QuorumPort == other.quorum && (s.Role == membership.Observer) == other.observer
	})
	if !listed || cfg.ClientPort != m.client || cfg.MyID != wire.ServerID(m.id) || cfg.DataDir != m.dataDir() {
		return fmt.Errorf("%s belongs to a different ensemble: it was created with a different --base-port, --servers or --observers. "+
			"Use the original flags, or another --dir", m.config())
	}
	return nil
}
