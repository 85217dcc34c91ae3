package inplace

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"

	"troupe/actors/config"
	"troupe/actors/data/memory"
	"troupe/actors/ensemble/apache"
	"troupe/actors/sys/proc"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/cmd/troupe/internal/migration/zkpackage"
	"troupe/persistence"
)

// check returns all that would fail after the files are written, and adds warnings to the plan.
func (p *plan) check(ctx context.Context) error {
	pid, runs, err := daemon.LockHolderIgnoringKilled(p.config.DataDir)
	if err != nil {
		return err
	}
	problems := slices.Concat(p.checkSettings(), p.checkDirectories(runs), p.checkVolumes(), p.checkAccess(), p.checkPorts(pid))
	if !runs {
		problems = append(problems, p.checkResources()...)
	}
	if len(problems) > 0 {
		return refusal("this machine is not ready", problems)
	}
	p.warnOfDependentServices(ctx)
	p.warnings = append(p.warnings, zkpackage.Installed().Warnings(p.config)...)
	return nil
}

// versionedFile matches the name under which ZooKeeper saves a membership.
var versionedFile = regexp.MustCompile(`\.[0-9a-f]{9,}$`)

func (p *plan) checkSettings() (problems []string) {
	old := p.old.settings
	if p.answer.Mode == "" {
		problems = append(problems, "ZooKeeper does not serve on this machine: wait until it has joined its ensemble")
	}
	if len(p.config.Follow) == 0 { // as after a rollback
		problems = append(problems, p.config.File+" has no follow= line, so Troupe would serve an empty tree: remove that file, to have it derived again")
	}
	if err := apache.CheckServerIDs(p.config); err != nil {
		problems = append(problems, err.Error())
	}
	if old.isOn("quorum.auth.serverRequireSasl") && p.config.FollowLogin.User == "" {
		problems = append(problems, "Troupe cannot authenticate to the old servers with their SASL settings: see Secured ensembles in 'troupe help live-migration'")
	}
	// A restarted server with an older version of the membership adopts its peers', and binds the client port in it.
	isUnsaved := old.isOn("reconfigEnabled") && !versionedFile.MatchString(old.value("dynamicConfigFile"))
	if isUnsaved && slices.ContainsFunc(p.old.members, membership.Server.HasClientPort) {
		problems = append(problems, fmt.Sprintf("ZooKeeper has reconfigEnabled=true, but has not saved its membership, so its peers would give it its client port back: "+
			"let its user write to %s, and restart it", filepath.Dir(p.record.OldConfig)))
	}
	if slices.ContainsFunc(p.old.flags, func(f string) bool {
		return strings.HasPrefix(f, "-javaagent:") || strings.Contains(f, "jmxremote.port=")
	}) {
		p.warnf("monitors that use JMX or a Java agent will not see Troupe: see 'troupe help monitoring'")
	}
	if old.isOn("localSessionsEnabled") {
		p.warnf("local sessions (localSessionsEnabled=true) end when their server restarts")
	}
	if voters := len(p.config.Follow); voters < 3 {
		p.warnf("with fewer than three voters, the ensemble is unavailable while one restarts")
	}
	return problems
}

func (p *plan) checkDirectories(runs bool) (problems []string) {
	c := p.config
	for _, dir := range slices.Compact([]string{c.DataDir, c.DataLogDir}) {
		if exists(filepath.Join(dir, "version-2")) {
			problems = append(problems, fmt.Sprintf("%s has ZooKeeper's data: name another directory in %s", dir, c.File))
		}
	}
	switch {
	case c.MyID != p.old.id:
		problems = append(problems, fmt.Sprintf("%s has the id %d, but ZooKeeper has %d: remove that file", myIDFile(c.DataDir), c.MyID, p.old.id))
	case p.isRepeat:
	case runs:
		problems = append(problems, "a Troupe server already runs on "+c.DataDir+": stop it")
	case exists(c.StateDir()) || exists(c.LogDir()):
		problems = append(problems, fmt.Sprintf("a Troupe server has run here before: move %s away", dataDirs(c)))
	}
	p.warnOfOneDisk()
	return problems
}

func (p *plan) warnOfOneDisk() {
	if c := p.config; len(p.old.settings.dirs()) > 1 && c.DataLogDir == c.DataDir {
		p.warnf("ZooKeeper has a dataLogDir, but Troupe will keep its log in %s: for another disk, repeat the command with --data-log-dir", c.DataDir)
	}
}

// dataDirs names the directories that have a server's data, for a message.
func dataDirs(c *config.Config) string {
	return strings.Join(slices.Compact([]string{c.StateDir(), c.LogDir()}), " and ")
}

func myIDFile(dataDir string) string { return filepath.Join(dataDir, "myid") }

// checkAccess checks that this process can replace the files, and that Troupe's user can use its own.
func (p *plan) checkAccess() (problems []string) {
	c, u := p.config, serviceuser.Of(p.config)
	note := func(prefix string, err error) {
		if err != nil {
			problems = append(problems, prefix+err.Error())
		}
	}
	for _, f := range append([]*file{p.file}, p.old.files...) {
		note("this user ", checkWritable(filepath.Dir(f.path)))
		note("this user ", checkWritable(filepath.Dir(realPath(f.path))))
	}
	for _, dir := range ownDirs(c) {
		_, err := needsRoot(u, dir)
		note("", err)
	}
	note("", daemon.CheckSandbox(c))
	if u != nil {
		u.WillRead = func(path string) bool { return path == c.File || path == myIDFile(c.DataDir) }
		problems = append(problems, u.Unreadable(c)...)
	}
	return slices.Compact(problems)
}

// listener is a port that Troupe opens.
type listener struct {
	name string
	config.Binding
}

func clientListeners(c *config.Config) (all []listener) {
	if !c.Secure.Only {
		all = append(all, listener{"client", c.ClientPortBinding()})
	}
	if c.Secure.Port != 0 {
		all = append(all, listener{"TLS client", c.TLSClientBinding()})
	}
	return all
}

// checkPorts checks that each of Troupe's ports is free, or will be. troupe is its process, or 0.
func (p *plan) checkPorts(troupe int) (problems []string) {
	c := p.config
	whyTaken := func(l listener) string {
		if troupe != 0 && ports.IsListening(troupe, l.Port) {
			return ""
		}
		if err := tryListen(l.Address, l.Port); err != nil {
			return fmt.Sprintf("Troupe cannot have its %s port %d (%s)", l.name, l.Port, cmp.Or(ports.DescribeListener(l.Port), err.Error()))
		}
		return ""
	}
	inherited := clientListeners(c)
	if c.Exporter.Enabled && c.Exporter.Plain {
		inherited = append(inherited, listener{"metrics", c.PrometheusBinding(c.Exporter.Port)})
	}
	if c.Exporter.Enabled && c.Exporter.HTTPS != nil {
		inherited = append(inherited, listener{"metrics", c.PrometheusBinding(c.Exporter.HTTPSPort)})
	}
	if admin := (listener{"admin", c.AdminBinding()}); c.Admin.Enabled && p.record.HadAdminPort {
		inherited = append(inherited, admin)
	} else if c.Admin.Enabled && whyTaken(admin) != "" {
		p.warnf("%s, and will run without its web console: set admin.serverPort in %s", whyTaken(admin), c.File)
	}
	for _, l := range inherited {
		if why := whyTaken(l); why != "" && !ports.IsListening(p.old.process.PID, l.Port) {
			problems = append(problems, why+": free that port")
		}
	}
	for _, a := range c.Self().Addresses() {
		if c.QuorumListenOnAllIPs {
			a.Host = ""
		}
		why := whyTaken(listener{"quorum", config.Binding{Address: a.Host, Port: a.QuorumPort}})
		if slices.Contains(memberPorts(p.old.members), a.QuorumPort) { // a follower's quorum port looks free
			why = fmt.Sprintf("ZooKeeper needs port %d", a.QuorumPort)
		}
		if why != "" {
			problems = append(problems, why+": select another with --quorum-port, the same on all machines")
		}
	}
	return problems
}

func tryListen(host string, port int) error {
	l, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	return l.Close()
}

const mebibyte = 1 << 20

// resources are bytes of memory and of disk space.
type resources struct{ memory, disk int64 }

// needs returns the least with which a server holds a tree. The manual's checklist has the figures.
func needs(znodes, dataBytes int64) resources {
	return resources{memory: 100*mebibyte + 300*znodes + dataBytes*3/2, disk: 256*mebibyte + 3*dataBytes}
}

func (need resources) shortages(free resources, dir string) (problems []string) {
	if free.memory < need.memory {
		problems = append(problems, fmt.Sprintf("Troupe needs about %d MiB of memory beside ZooKeeper, but %d MiB are available: "+
			"add memory, or migrate offline or to new machines", need.memory/mebibyte, free.memory/mebibyte))
	}
	if free.disk < need.disk {
		problems = append(problems, fmt.Sprintf("Troupe needs about %d MiB of disk space in %s, but %d MiB are free", need.disk/mebibyte, dir, free.disk/mebibyte))
	}
	return problems
}

func (p *plan) checkResources() (problems []string) {
	old := p.old.settings
	status, err := proc.Status(p.old.process.PID)
	if err != nil {
		return []string{"cannot check the memory: " + err.Error()}
	}
	available, err := availableMemory()
	if err != nil {
		return []string{"cannot check the memory: " + err.Error()}
	}
	// The log overstates data that are rewritten often, but the tree is no larger than the process.
	dataBytes := newestFileBytes(old.value("dataDir"), "snapshot.*") + newestFileBytes(cmp.Or(old.value("dataLogDir"), old.value("dataDir")), "log.*")
	need := needs(p.answer.Znodes, min(dataBytes, int64(status.VmRSS)))
	for _, dir := range slices.Compact([]string{p.config.DataDir, p.config.DataLogDir}) {
		disk, err := persistence.FreeBytes(dir)
		if err != nil {
			return []string{"cannot check the disk space: " + err.Error()}
		}
		problems = append(problems, need.shortages(resources{memory: available, disk: disk}, dir)...)
		need = resources{disk: needs(0, 0).disk} // for the log alone
	}
	return problems
}

func availableMemory() (int64, error) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	info, err := fs.Meminfo()
	limit := memory.SystemLimit().Bytes
	if err != nil || info.MemAvailableBytes == nil {
		return limit, err
	}
	return min(limit, int64(*info.MemAvailableBytes)), nil
}

// newestFileBytes estimates the content of ZooKeeper's newest snapshot or log.
func newestFileBytes(dir, pattern string) int64 {
	const compressionRatio = 4
	var newest os.FileInfo
	paths, _ := filepath.Glob(filepath.Join(dir, "version-2", pattern)) // without files, the number of znodes remains
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && (newest == nil || info.ModTime().After(newest.ModTime())) {
			newest = info
		}
	}
	switch {
	case newest == nil:
		return 0
	case strings.HasPrefix(newest.Name(), "log."): // it ends with a hole
		return newest.Sys().(*syscall.Stat_t).Blocks * blockBytes
	case strings.Count(newest.Name(), ".") > 1:
		return newest.Size() * compressionRatio
	}
	return newest.Size()
}
