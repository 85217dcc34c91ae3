package config

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config/keeper"
)

// readKeeperConfig applies the configuration of a ClickHouse Keeper.
func (p *parser) readKeeperConfig() error {
	t, err := translateKeeper(p.file)
	if err != nil {
		return err
	}
	report := map[keeper.Severity]func(entry, string){keeper.SeverityWarning: p.warn, keeper.SeverityBadValue: p.invalidValue, keeper.SeverityRefused: p.refuse}
	for _, n := range t.Diagnostics {
		report[n.Severity](entryOf(n.Entry), n.Reason)
	}
	if !t.Settings.File {
		return p.problems
	}
	p.isKeeperFile, p.translated = true, t.ZooCfgEntries
	p.cfg.MyID, p.cfg.Keeper.Hidden, p.cfg.Keeper.Settings = t.ServerID, t.HiddenFeatures, t.Settings
	for name, rejected := range t.RejectedKeys {
		p.rejected[name] = p.rejected[name] || rejected
	}
	for _, e := range t.PlaceholderEntries {
		p.entries[e.ZooCfgKey] = entryOf(e)
	}
	for _, e := range t.ZooCfgEntries {
		p.applyEntry(entryOf(e), p.ruleFor(e.ZooCfgKey))
	}
	p.recordKeeperNames()
	p.applyKeeperStores(t)
	p.refuseKeeperData()
	return nil
}

func translateKeeper(path string) (*keeper.Translation, error) {
	return keeper.Translate(path, func(path string) (string, error) {
		text, err := readFile(path)
		return text.Content, err
	})
}

func entryOf(e keeper.Entry) entry {
	return entry{key: e.KeeperKey, name: e.ZooCfgKey, value: e.Value, file: e.File, line: e.Line}
}

// applyKeeperStores adds the file with the private key to the key stores, and checks the store of the HTTPS port.
func (p *parser) applyKeeperStores(t *keeper.Translation) {
	if p.entries[clientPrefix+"keyStore.location"].key == keeper.CertificateFilePath {
		p.tls.clients.key.KeyPath = t.PrivateKeyFile
	}
	if p.entries[quorumKeyStore].key == keeper.CertificateFilePath {
		p.tls.quorum.key.KeyPath = t.PrivateKeyFile
	}
	if h := t.Settings.HTTPS; h != nil {
		p.entries[keeper.HTTPSPort] = entryOf(t.HTTPSCertificateEntry)
		p.checkStore(keeper.HTTPSPort, h.KeyStore, true)
	}
}

// refuseKeeperData prevents the first start if the data directories contain ClickHouse Keeper's files. Troupe cannot
// read them, and starting with an empty tree would make all of ClickHouse's replicated tables read-only.
func (p *parser) refuseKeeperData() {
	if _, err := os.Stat(p.cfg.StateDir()); err == nil {
		return
	}
	for _, d := range []struct{ key, dir, prefix string }{{"dataDir", p.cfg.DataDir, "snapshot_"}, {"dataLogDir", p.cfg.DataLogDir, "changelog_"}} {
		// where a Keeper that is embedded in a ClickHouse server keeps its files
		within := filepath.Join(filepath.Dir(d.dir), "coordination", filepath.Base(d.dir))
		for _, dir := range []string{d.dir, within} {
			files, _ := os.ReadDir(dir) // an unreadable directory is reported at startup
			if slices.ContainsFunc(files, func(f os.DirEntry) bool {
				return strings.HasPrefix(f.Name(), d.prefix) && strings.Contains(f.Name(), ".bin")
			}) {
				p.refuse(p.entries[d.key], dir+" has the data of a ClickHouse Keeper, which Troupe cannot read, so it would begin with an empty tree: "+
					"name another directory, and see 'troupe help clickhouse' for how to migrate")
			}
		}
	}
}

// raftAddresses returns the quorum port's listen addresses from Keeper's interserver_listen_host, separated by "|".
func (c Config) raftAddresses() string {
	var all []string
	for _, host := range c.Keeper.RaftHosts {
		all = append(all, net.JoinHostPort(host, strconv.Itoa(c.Self().QuorumPort)))
	}
	return strings.Join(all, "|")
}
