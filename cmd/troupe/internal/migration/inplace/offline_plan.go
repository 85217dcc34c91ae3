package inplace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/cmd/troupe/internal/migration/zkpackage"
	"troupe/persistence/fileid"
	"troupe/persistence/zookeeper"
	"troupe/wire/properties"
)

const (
	jaasKey    = "java.security.auth.login.config"
	dynamicKey = "dynamicConfigFile"
	// PackageDataDir is the dataDir in the package's zoo.cfg.
	PackageDataDir = "/var/lib/troupe"
)

// offlinePlan has what PrepareOffline would write.
type offlinePlan struct {
	plan
	earlier *record          // nil at the first attempt
	present *config.Config   // the directories of Troupe's present zoo.cfg
	copies  map[string]*file // of the JAAS file and the dynamic configuration, by key
	files   *zookeeper.Files
	data    []dataFile
	user    *serviceuser.User // nil if the server runs as this process's user
	running string            // what shows that ZooKeeper runs; "" if nothing does

	launch       launch
	usesRecord   bool  // the launch is the recorded one, and the operator has not confirmed it
	flagsProblem error // why ZooKeeper's JVM flags are not known
}

// newOfflinePlan derives the files, and changes nothing.
func newOfflinePlan(o Options, service Service) (*offlinePlan, error) {
	p := &offlinePlan{options: o, copies: map[string]*file{}}
	if err := p.read(o, service); err != nil {
		return nil, err
	}
	if err := p.derive(o); err != nil {
		return nil, cmp.Or(p.flagsProblem, err) // a missing flag may be the cause
	}
	p.user = serviceuser.Of(p.config)
	p.running = p.old.whyRunning(p.config, p.files)
	err := readerOf(p.old.settings.dirs()...).Try(func() (err error) {
		if p.record.Offline.Zxid, err = p.files.EndZxid(); err != nil && p.running == "" { // a log that grows may look damaged
			return err
		}
		if p.files.IsUnused() {
			return nil // ZooKeeper has never had a client, and an import would refuse its snapshot.0 for lack of a log
		}
		p.data, err = listData(p.files, p.old.settings.value("dataDir"), p.config)
		return err
	})
	return p, err
}

func (p *offlinePlan) read(o Options, service Service) error {
	oldPath, path, earlier, err := o.resolve()
	switch {
	case err != nil:
		return err
	case earlier != nil && earlier.Offline == nil:
		return fmt.Errorf("%s was prepared for a live migration: first run '%s'", path, earlier.undoCommand(path))
	}
	p.earlier = earlier
	o.OldConfig = oldPath
	o.Config = path
	if err := p.readOldServer(o, service); err != nil {
		return err
	}
	p.record = record{OldConfig: oldPath, OldUnit: cmp.Or(p.launch.Unit, service.Unit), Offline: &offline{Original: p.old.original()}}
	if p.isRepeat = earlier != nil; p.isRepeat {
		p.record.NewFiles = maps.Clone(earlier.NewFiles)
	}
	return p.openTroupeFile(path)
}

// derive decides on Troupe's zoo.cfg, and on the files beside it.
func (p *offlinePlan) derive(o Options) error {
	own, err := p.ownSettings()
	if err != nil {
		return err
	}
	p.present = &config.Config{File: p.file.path, DataDir: own.value("dataDir"), DataLogDir: cmp.Or(own.value("dataLogDir"), own.value("dataDir"))}
	if p.earlier != nil {
		p.present = p.earlier.presentDirs(p.file.path)
	}
	if err := p.chooseDirs(o); err != nil {
		return err
	}
	p.dropIgnoredValues()
	lines, err := p.offlineLines(own)
	if err != nil {
		return err
	}
	earlierFiles := p.record.NewFiles
	derived := strings.Join(lines, "\n") + "\n"
	switch isEdited, err := p.chooseTroupeFile(derived); {
	case err != nil:
		return err
	case !isEdited:
	case p.record.DataDir != p.present.DataDir, p.record.DataLogDir != p.present.DataLogDir:
		return fmt.Errorf("%s has been edited, and names other directories: change them there", p.file.path)
	default:
		if p.file.wanted, err = p.withNewLines(p.file.current, derived); err != nil {
			return err
		}
	}
	for path, written := range earlierFiles { // Undo still has to remove a copy that is no longer needed
		p.record.NewFiles[path] = cmp.Or(p.record.NewFiles[path], written)
	}
	for _, f := range p.copies {
		p.record.NewFiles[f.path] = digest(f.wanted)
	}
	c, warnings, err := p.loadDraft(p.file.wanted)
	p.config = c
	p.warnings = append(p.warnings, warnings...)
	return err
}

// presentDirs returns the directories that an offline migration has given to Troupe, or that the operator has since.
func (r *record) presentDirs(configPath string) *config.Config {
	dirs := &config.Config{File: configPath, DataDir: r.DataDir, DataLogDir: r.DataLogDir}
	if c, err := config.LoadPartial(configPath); err == nil && !r.Offline.IsIncomplete { // otherwise the file may be the former one
		dirs.DataDir = c.DataDir
		dirs.DataLogDir = filepath.Clean(cmp.Or(c.DataLogDir, c.DataDir))
	}
	return dirs
}

// chooseDirs takes Troupe's directories from the flags, or else from its present zoo.cfg, unless that is a copy of ZooKeeper's.
func (p *offlinePlan) chooseDirs(o Options) error {
	r, old := &p.record, p.old.settings.dirs()
	unlessOld := func(dir string) string {
		if dir == "" || slices.ContainsFunc(old, func(other string) bool { return realPath(other) == realPath(dir) }) {
			return ""
		}
		return filepath.Clean(dir)
	}
	fallback := old[0] + "-troupe"
	if fileid.Same(p.file.path, PackageConfig) {
		fallback = PackageDataDir
	}
	r.DataDir = cmp.Or(o.DataDir, unlessOld(p.present.DataDir), fallback)
	r.DataLogDir = cmp.Or(o.DataLogDir, r.DataDir)
	if p.present.DataLogDir != p.present.DataDir {
		r.DataLogDir = cmp.Or(o.DataLogDir, unlessOld(p.present.DataLogDir), r.DataDir)
	}
	if p.present.DataDir == "" {
		p.present.DataDir = r.DataDir
		p.present.DataLogDir = r.DataLogDir
	}
	if unlessOld(p.present.DataDir) == "" && exists(p.present.StateDir()) {
		return fmt.Errorf("a Troupe server has data in ZooKeeper's directory, %s: see %s. To migrate again instead, move %s to a safe place",
			shown(p.present.DataDir), zkpackage.Advice, dataDirs(p.present))
	}
	for _, dir := range []string{r.DataDir, r.DataLogDir} {
		if tree, found := zkpackage.Installed().Controlling(dir); found {
			return fmt.Errorf("a purge of the package %s would delete %s: name a directory outside %s. A volume that is mounted there needs another mount point",
				tree.Package, shown(dir), tree.Path)
		}
		if unlessOld(dir) == "" {
			return fmt.Errorf("%s is ZooKeeper's directory: name another", shown(dir))
		}
	}
	return nil
}

// offlineLines returns Troupe's zoo.cfg. Of the present file, own, it keeps the secret.
func (p *offlinePlan) offlineLines(own settings) ([]string, error) {
	r, old := &p.record, p.old.settings
	lines := []string{offlineComment, properties.FormatLine("dataDir", r.DataDir)}
	if r.DataLogDir != r.DataDir {
		lines = append(lines, properties.FormatLine("dataLogDir", r.DataLogDir))
	}
	lines = append(lines, own.linesOf(secretKeys...)...)
	jaas := old.value(jaasKey)
	for _, s := range old { // ZooKeeper ignores this key in a zoo.cfg, but an operator puts it there for Troupe
		if jaas == "" && s.Name == jaasKey && exists(s.Value) {
			jaas = s.Value
		}
	}
	dynamic := old.value(dynamicKey)
	copies := []struct{ key, from, to string }{
		{key: jaasKey, from: jaas, to: filepath.Join(filepath.Dir(p.file.path), filepath.Base(jaas))},
		{key: dynamicKey, from: dynamic, to: p.file.path + ".dynamic"},
	}
	for _, c := range copies {
		if c.from == "" {
			continue
		}
		if err := p.addCopy(c.key, c.from, c.to); err != nil {
			return nil, err
		}
		lines = append(lines, properties.FormatLine(c.key, c.to))
	}
	if dynamic == "" {
		for _, s := range p.old.members {
			key := fmt.Sprint("server.", s.ID)
			lines = append(lines, properties.FormatLine(key, cmp.Or(old.value(key), s.Line())))
		}
	}
	carried, ignored := carriedLines(slices.DeleteFunc(slices.Clone(old), func(s config.ApacheSetting) bool {
		isInDynamicFile := s.Name == "version" || strings.HasPrefix(s.Name, "group.") || strings.HasPrefix(s.Name, "weight.")
		return s.Name == jaasKey && jaas != "" || dynamic != "" && isInDynamicFile || slices.Contains(secretKeys, s.Name) && own.value(s.Name) != ""
	}))
	p.ignored = ignored
	lines = append(lines, carried...)
	hasSecret := len(own.linesOf(secretKeys...))+len(old.linesOf(secretKeys...)) > 0
	if old.isOn("quorum.auth.enableSasl") && !old.isOn("sslQuorum") && !hasSecret && !p.old.isStandalone() {
		return p.withQuorumSecret(lines, func(lines []string) (*config.Config, []string, error) {
			return p.loadDraft(strings.Join(append(lines, "follow=127.0.0.1:1"), "\n")) // only a follower reads the servers' password
		})
	}
	return lines, nil
}

// addCopy plans the copy of a configuration file, unless it is in its place already.
func (p *offlinePlan) addCopy(key, from, to string) error {
	if filepath.Clean(from) == to {
		return nil
	}
	if to == p.file.path || fileid.Same(from, to) {
		return fmt.Errorf("cannot copy %s to %s, which is in use: rename one of them", shown(from), shown(to))
	}
	written := p.record.NewFiles[to]
	f, err := openFile(to, written != "")
	if err != nil {
		return err
	}
	f.existed = f.existed && digest(f.current) != written // an earlier attempt's copy is no original
	p.copies[key] = f
	return readerOf(from).Try(func() error {
		content, err := os.ReadFile(from)
		f.wanted = string(content)
		return err
	})
}

// loadDraft is load for a zoo.cfg whose directories and copies do not exist yet, or still have an earlier attempt's content.
func (p *offlinePlan) loadDraft(content string) (_ *config.Config, warnings []string, err error) {
	dir, err := os.MkdirTemp("", "troupe-takeover-")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	content = properties.Edit(content, func(line properties.Property) ([]string, bool) {
		path := filepath.Join(dir, line.Key)
		f := p.copies[line.Key]
		isCopy := f != nil && line.Value == f.path
		if isCopy {
			err = errors.Join(err, os.WriteFile(path, []byte(f.wanted), 0o600))
		}
		return []string{properties.FormatLine(line.Key, path)}, isCopy || line.Key == "dataDir" || line.Key == "dataLogDir"
	})
	if err != nil {
		return nil, nil, err
	}
	c, warnings, err := p.load([]string{content})
	if err != nil {
		return nil, nil, err
	}
	c.DataDir = p.record.DataDir
	c.DataLogDir = p.record.DataLogDir
	c.DynamicFile = ""
	c.CredentialFiles = slices.DeleteFunc(c.CredentialFiles, func(path string) bool { return filepath.Dir(path) == dir })
	return c, warnings, nil
}

// check returns all that would fail after the files are written, and adds warnings to the plan.
func (p *offlinePlan) check(ctx context.Context) error {
	if err := p.checkTroupeIsStopped(); err != nil {
		return err
	}
	if p.running != "" && !p.options.DryRun {
		return fmt.Errorf("%s: stop it, and repeat the command", p.running)
	}
	var unwanted error
	if !p.options.AcceptsDataLoss {
		unwanted = p.checkIsWanted()
	}
	if err := errors.Join(unwanted, p.checkFlags(ctx)); err != nil {
		return err
	}
	for _, dir := range p.old.settings.dirs() {
		if path := filepath.Join(dir, retiredDir); exists(path) {
			return fmt.Errorf("%s is left from an earlier migration, and would make this one look finished: move it to a safe place", shown(path))
		}
	}
	if len(p.config.Follow) > 0 {
		return fmt.Errorf("%s has a follow= line, which is for a live migration: remove it", p.file.path)
	}
	if snapshots, logs := p.files.Paths(); len(logs) == 0 && len(snapshots) > 0 && p.files.MayHaveWrites() && p.files.ExportedZxid == 0 && !p.config.TrustCopied {
		return fmt.Errorf("%s has no transaction log, so the server would refuse it. A member has none until the next write: connect a client "+
			"to ZooKeeper, and repeat the command. To import only the snapshot, add trustCopiedData=true to %s", shown(snapshots[0]), p.file.path)
	}
	problems := slices.Concat(p.checkVolumes(), p.checkSpace(), p.checkAccess())
	if len(problems) > 0 {
		return refusal("this machine is not ready", problems)
	}
	p.warnOfOneDisk()
	p.warnings = append(p.warnings, zkpackage.Installed().Warnings(p.config)...)
	if p.options.DryRun && len(p.data) > 0 { // later, it would double the time for which clients wait
		return p.tryImport()
	}
	return nil
}

// tryImport imports ZooKeeper's files in memory, and returns the error with which the first start would refuse them.
func (p *offlinePlan) tryImport() error {
	const memoryPerFileByte = 8 // generous, since a running ZooKeeper must not be killed for lack of memory
	dirs := p.old.settings.dirs()
	original := *p.config
	original.DataDir = dirs[0]
	original.DataLogDir = dirs[len(dirs)-1]
	need := memoryPerFileByte * (newestFileBytes(original.DataDir, "snapshot.*") + newestFileBytes(original.DataLogDir, "log.*"))
	if available, _ := availableMemory(); p.running != "" && available < need { // 0 if it is not known
		p.warnf("too little memory is free to try the import beside ZooKeeper: repeat the dry run once ZooKeeper is stopped")
		return nil
	}
	err := readerOf(dirs...).Try(func() error { return importer.TryImport(&original, p.running != "") })
	mayBePurged := p.running != "" && errors.Is(err, fs.ErrNotExist)
	if fault, ofFile := errors.AsType[*zookeeper.FileError](err); ofFile && mayBePurged {
		p.warnf("the import could not be tried, because ZooKeeper has removed %s meanwhile: repeat the dry run", shown(fault.File))
		return nil
	}
	return err
}

func (p *offlinePlan) checkTroupeIsStopped() error {
	for _, dir := range []string{p.present.DataDir, p.config.DataDir} {
		switch _, runs, err := daemon.LockHolderIgnoringKilled(dir); {
		case err != nil:
			return err
		case runs:
			return fmt.Errorf("a Troupe server is running: to migrate again, first run '%s'", p.record.commands(p.file.path).stopTroupe)
		}
	}
	return nil
}

// notCopied returns the files that Troupe reads where ZooKeeper did, because something may renew them there.
func (p *offlinePlan) notCopied() (paths []string) {
	for _, required := range p.config.RequiredPaths() {
		isOwn := filepath.Dir(required.Path) == filepath.Dir(p.file.path)
		if _, err := os.Stat(required.Path); !isOwn && !errors.Is(err, fs.ErrNotExist) && (required.Use == config.ForTLS || required.Use == config.ForSettings) {
			paths = append(paths, required.Path)
		}
	}
	return paths
}
