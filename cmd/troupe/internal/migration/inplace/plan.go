package inplace

import (
	"cmp"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/persistence/fileid"
	"troupe/wire"
	"troupe/wire/properties"
)

// Options say what to prepare.
type Options struct {
	OldConfig  string // ZooKeeper's zoo.cfg
	Config     string // Troupe's zoo.cfg, which need not exist
	QuorumPort int    // Troupe's quorum port on the server with the lowest id; 0 selects one
	// DataDir and DataLogDir are Troupe's, as absolute paths. "" keeps those in Config.
	DataDir, DataLogDir string
	DryRun              bool
	// These are for an offline migration.
	JVMFlags        string // ZooKeeper's, in place of the recorded ones; or noFlags, or recordedFlags
	AcceptsDataLoss bool   // Troupe's present data are replaced, even if they are the newer ones
}

// resolve returns the absolute paths of both files, and the record of an earlier preparation from the same ZooKeeper, or nil.
func (o Options) resolve() (oldPath, path string, earlier *record, err error) {
	oldPath, oldErr := filepath.Abs(o.OldConfig)
	path, pathErr := filepath.Abs(o.Config)
	earlier, err = loadRecord(path)
	switch err = errors.Join(oldErr, pathErr, err); {
	case err != nil:
	case fileid.Same(oldPath, path):
		err = errors.New("the two servers cannot share a zoo.cfg: give Troupe's another path")
	case earlier == nil, earlier.OldConfig == oldPath, fileid.Same(earlier.OldConfig, oldPath):
	case earlier.Offline != nil:
		err = fmt.Errorf("%s replaces the ZooKeeper of %s: undo that first", path, earlier.OldConfig)
	default:
		err = fmt.Errorf("%s was prepared from %s: undo that first. %s", path, earlier.OldConfig, ifGenerated)
	}
	return oldPath, path, earlier, err
}

// secretKeys are kept from Troupe's present zoo.cfg.
var secretKeys = []string{"quorumSecretFile", "quorumSecret"}

// plan has the files that Prepare would write.
type plan struct {
	options    Options
	record     record
	isRepeat   bool
	old        *oldServer
	answer     apache.ServerAnswer // of the old server
	oldAddress string              // where it serves clients now
	file       *file               // Troupe's zoo.cfg
	config     *config.Config      // what Troupe makes of it
	ignored    []string            // the names of the settings that it leaves out
	warnings   []string
}

func (p *plan) warnf(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}

// newPlan derives the files, and changes nothing.
func newPlan(ctx context.Context, o Options) (*plan, error) {
	p := &plan{options: o}
	if err := p.read(ctx, o); err != nil {
		return nil, err
	}
	r := &p.record
	if o.QuorumPort != 0 {
		r.QuorumPortFlag = o.QuorumPort
		r.QuorumOffset = o.QuorumPort - p.old.members[0].QuorumPort
	} else if !p.isRepeat {
		r.QuorumOffset = defaultQuorumOffset(p.old.members)
	}
	lines, err := p.deriveLines(ctx)
	if err != nil {
		return nil, err
	}
	for _, f := range p.old.files {
		f.wanted = withoutClientPorts(f.original)
	}
	p.old.files[0].wanted = closedConfig(p.old.files[0].original, r, p.config.Secure.TLSEnabled())
	r.OldFiles = map[string]string{}
	for _, f := range p.old.files {
		r.OldFiles[f.path] = digest(f.wanted)
	}
	return p, p.settleTroupeFile(strings.Join(lines, "\n") + "\n")
}

// deriveLines returns Troupe's zoo.cfg. A first draft says where to ask ZooKeeper what it really does.
func (p *plan) deriveLines(ctx context.Context) ([]string, error) {
	p.dropIgnoredValues()
	draft, err := p.troupeLines(p.old.settings.without(requiredAuthKeys...))
	if err != nil {
		return nil, err
	}
	if p.config, _, err = p.load(draft); err != nil {
		return nil, err
	}
	p.record.Follow = strings.Join(p.config.Follow, ",")
	if err := p.inspectOldPorts(ctx); err != nil {
		return nil, err
	}
	p.dropUnknownKeys()
	p.dropUnenforcedAuth(ctx)
	admin := p.adminLines()
	lines, err := p.troupeLines(p.old.settings)
	return slices.Concat(lines, defaultLines(p.old.settings, p.answer.Version), admin), err
}

// read reads the earlier record, the old server, and Troupe's present zoo.cfg.
func (p *plan) read(ctx context.Context, o Options) error {
	oldPath, path, earlier, err := o.resolve()
	switch {
	case err != nil:
		return err
	case earlier == nil:
		p.record.OldConfig = oldPath
	case earlier.Offline != nil:
		return fmt.Errorf("%s was prepared for an offline migration: first run '%s'", path, earlier.undoCommand(path))
	default:
		if err := earlier.checkNoCutover(ctx, earlier.loadConfig(path), io.Discard); err != nil { // before any advice to start ZooKeeper
			return err
		}
		p.record = *earlier
		p.isRepeat = true
	}
	if p.old, err = readOldServer(ctx, p.record.OldConfig, p.record.OldFiles); err != nil {
		return err
	}
	p.record.OldUnit = p.old.process.Unit()
	return p.openTroupeFile(path)
}

func (p *plan) openTroupeFile(path string) (err error) {
	if p.file, err = openFile(path, p.isRepeat); err != nil {
		return err
	}
	if p.isRepeat && isDerived(p.file.original) { // the earlier Prepare has created it
		p.file.existed = false
	}
	return nil
}

// ownSettings returns those of Troupe's zoo.cfg, as it was before the first preparation.
func (p *plan) ownSettings() (settings, error) {
	present, parseErr := parseLines(p.file.original)
	workingDir, err := os.Getwd()
	return config.ApacheSettings(present, nil, workingDir), errors.Join(parseErr, err)
}

// troupeLines returns Troupe's zoo.cfg, without the defaults. Of the present file it keeps the directories and the secret.
func (p *plan) troupeLines(old settings) ([]string, error) {
	own, err := p.ownSettings()
	if err != nil {
		return nil, err
	}
	r, o := &p.record, p.options
	if r.HasNamedDirs { // by the flags of an earlier run
		o.DataDir = cmp.Or(o.DataDir, r.DataDir)
		if r.DataLogDir != r.DataDir {
			o.DataLogDir = cmp.Or(o.DataLogDir, r.DataLogDir)
		}
	}
	r.HasNamedDirs = o.DataDir != "" || o.DataLogDir != ""
	r.DataDir = cmp.Or(o.DataDir, own.value("dataDir"), filepath.Clean(old.value("dataDir"))+"-troupe")
	r.DataLogDir = cmp.Or(o.DataLogDir, own.value("dataLogDir"), r.DataDir)
	lines := []string{troupeComment, properties.FormatLine("dataDir", r.DataDir)}
	if o.DataLogDir != "" || own.value("dataLogDir") != "" {
		lines = append(lines, properties.FormatLine("dataLogDir", r.DataLogDir))
	}
	lines = append(lines, own.linesOf(secretKeys...)...)
	ownHost := "127.0.0.1"
	if old.isOn("sslQuorum") { // the name must be in the old server's certificate
		if ownHost, err = os.Hostname(); err != nil {
			return nil, err
		}
	}
	carried, ignored := carriedLines(old)
	p.ignored = ignored
	lines = slices.Concat(lines, memberLines(p.old.members, r.QuorumOffset, ownHost), carried)
	hasSecret := len(own.linesOf(secretKeys...)) > 0
	if old.isOn("quorum.auth.enableSasl") && !old.isOn("sslQuorum") && !hasSecret {
		return p.withQuorumSecret(lines, p.load)
	}
	return lines, nil
}

// withQuorumSecret replaces SASL between the servers by a secret that all machines derive from that SASL password.
func (p *plan) withQuorumSecret(lines []string, load func([]string) (*config.Config, []string, error)) ([]string, error) {
	const rounds, length = 100_000, 32
	c, _, err := load(append(lines, "quorumSecret="+strings.Repeat("0", length)))
	if err != nil {
		return nil, err
	}
	if c.FollowLogin.User == "" {
		return nil, fmt.Errorf("the old servers use SASL between them, but have no DIGEST-MD5 password from which to derive a quorum secret: "+
			"set quorumSecretFile in %s, and see Secured ensembles in 'troupe help live-migration'", p.file.path)
	}
	secret, err := pbkdf2.Key(sha256.New, string(c.FollowLogin.Password), []byte("troupe quorum secret of "+c.FollowLogin.User), rounds, length)
	return append(lines, section("Derived from the password with which the old servers authenticate.", []string{fmt.Sprintf("quorumSecret=%x", secret)})...), err
}

// load validates lines as Troupe's zoo.cfg. The messages name keys, since the file does not exist yet.
func (p *plan) load(lines []string) (_ *config.Config, warnings []string, err error) {
	dir, err := os.MkdirTemp("", "troupe-takeover-")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, "zoo.cfg")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		return nil, nil, err
	}
	var loader config.Loader
	if p.old.id != wire.Nobody {
		loader.PendingMyID = fmt.Sprint(p.old.id)
	}
	c, found, err := loader.Load(path)
	if problems, is := errors.AsType[config.Problems](err); is {
		var reasons []string
		for _, problem := range problems {
			reasons = append(reasons, problem.Key+": "+problem.Reason)
		}
		return nil, nil, refusal("a Troupe server would not start with ZooKeeper's settings", reasons)
	}
	for _, w := range found {
		if _, isServer := serverID(w.Key); !isServer { // that peers are not authenticated is no news
			warnings = append(warnings, w.Key+": "+w.Reason)
		}
	}
	c.File = p.file.path
	return &c, warnings, err
}

// inspectOldPorts records the ports that the old server gives up, and selects the one that it moves to.
func (p *plan) inspectOldPorts(ctx context.Context) error {
	r, c, pid := &p.record, p.config, p.old.process.PID
	if p.isRepeat && ports.IsListening(pid, r.ClosedPort) {
		p.oldAddress = r.ClosedAddress()
		p.answer = apache.AskServer(ctx, c, p.oldAddress, r.ClosedIsTLS)
		return nil
	}
	for _, l := range clientListeners(c) {
		if !ports.IsListening(pid, l.Port) {
			return fmt.Errorf("the running ZooKeeper does not listen on port %d, as %s says: restart it with that file, and wait until it serves", l.Port, r.OldConfig)
		}
	}
	host, port := daemon.ClientAddress(c)
	p.oldAddress = address(host, port)
	p.answer = apache.AskServer(ctx, c, p.oldAddress, c.Secure.Only)
	r.ClientAddrs = apache.ListenAddresses(c)
	r.ClosedIsTLS = c.Secure.Only
	r.HadAdminPort = c.Admin.Enabled && ports.IsListening(pid, c.Admin.Port)
	r.ClosedPort = p.freeLoopbackPort(port)
	if r.ClosedPort == 0 {
		return fmt.Errorf("no port above %d is free on 127.0.0.1", port)
	}
	return nil
}

// freeLoopbackPort returns the next free port, or 0. Members that may share this machine take turns, so that they get different ports
// even if all are prepared before one restarts.
func (p *plan) freeLoopbackPort(after int) int {
	reserved := slices.Concat(memberPorts(p.old.members), memberPorts(p.config.Servers), []int{p.config.Admin.Port})
	self := p.config.Self()
	isShared := net.ParseIP(self.Host).IsLoopback()
	for _, s := range p.config.OtherServers() {
		isShared = isShared || s.Host == self.Host
	}
	for port := after + 1; port <= 65535; port++ {
		isOwnTurn := !isShared || port%len(p.old.members) == p.old.rank()
		if isOwnTurn && !slices.Contains(reserved, port) && tryListen("127.0.0.1", port) == nil {
			return port
		}
	}
	return 0
}

// chooseTroupeFile decides on Troupe's zoo.cfg. It keeps one that the operator has edited since an earlier preparation.
func (p *plan) chooseTroupeFile(derived string) (isEdited bool, err error) {
	f, r := p.file, &p.record
	if f.wanted, err = p.withOwnLines(derived); err != nil {
		return false, err
	}
	if p.isRepeat && isDerived(f.current) && f.current != f.wanted && digest(f.current) != r.NewFiles[f.path] {
		p.warnf("%s has been edited, and keeps its lines: remove it to have it derived again", f.path)
		f.wanted = f.current
		return true, nil
	}
	r.NewFiles = map[string]string{f.path: digest(f.wanted)}
	return false, nil
}

func (p *plan) settleTroupeFile(derived string) error {
	if _, err := p.chooseTroupeFile(derived); err != nil {
		return err
	}
	c, warnings, err := p.load([]string{p.file.wanted})
	p.config = c
	p.warnings = append(p.warnings, warnings...)
	return err
}

func refusal(summary string, reasons []string) error {
	return fmt.Errorf("%s:\n  %s", summary, strings.Join(reasons, "\n  "))
}
