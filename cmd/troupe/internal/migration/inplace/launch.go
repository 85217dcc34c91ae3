package inplace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/durable"
	"troupe/persistence/fileid"
	"troupe/persistence/zookeeper"
)

// Besides the flags themselves, Options.JVMFlags takes these words.
const (
	noFlags       = "none"
	recordedFlags = "recorded"
)

// launchSuffix follows the name of Troupe's zoo.cfg in that of the file with a launch.
const launchSuffix = ".jvm-flags"

// launch says how ZooKeeper was started. Units and scripts may set its JVM flags anywhere, so only the process knows them.
type launch struct {
	Config     string         `json:"zookeeper_config"`
	Unit       string         `json:"unit"`
	WorkingDir string         `json:"working_dir"`
	Flags      []string       `json:"flags"` // they may have passwords
	Seen       zookeeper.Mark `json:"seen"`
}

// loadLaunch returns nil unless a launch of this ZooKeeper is recorded.
func loadLaunch(configPath, oldPath string) (*launch, error) {
	path := configPath + launchSuffix
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return nil, cmp.Or(err, fmt.Errorf("%s is another user's, so it is not trusted: remove it", path))
	}
	var l launch
	if err := json.NewDecoder(f).Decode(&l); err != nil {
		return nil, fmt.Errorf("%s is damaged (%w): remove it", path, err)
	}
	if !fileid.Same(l.Config, oldPath) {
		return nil, nil
	}
	return &l, nil
}

// readOldServer reads ZooKeeper's files, with the flags that the operator gives, or that its process has or had.
func (p *offlinePlan) readOldServer(o Options, service Service) error {
	recorded, err := loadLaunch(o.Config, o.OldConfig)
	if err != nil {
		return err
	}
	l := launch{Config: o.OldConfig, Unit: service.Unit, WorkingDir: service.WorkingDir}
	if process, runs := zkprocess.Find(o.OldConfig); runs {
		l.WorkingDir = process.WorkingDir
	} else if recorded != nil {
		l = *recorded
	}
	if p.old, err = readStoppedServer(l.Config, l.WorkingDir, nil); err != nil { // no flag changes the directories
		return err
	}
	process, runs := p.old.findProcess()
	switch {
	case o.JVMFlags == noFlags:
		l.Flags = nil
	case o.JVMFlags != "" && o.JVMFlags != recordedFlags:
		l.Flags, err = zkprocess.ParseFlags(o.JVMFlags)
	case runs:
		if l.Flags, err = process.Flags(); err != nil {
			err = fmt.Errorf("%w. %s: run this command as root", err, flagsMatter)
		}
	case recorded == nil:
		p.flagsProblem = errUnknownFlags("ZooKeeper's JVM flags are not recorded", "")
	case o.JVMFlags == "":
		p.usesRecord = true
	}
	if err != nil {
		return err
	}
	l.Flags = slices.DeleteFunc(l.Flags, func(flag string) bool { return !strings.HasPrefix(flag, "-D") })
	if p.old, err = readStoppedServer(l.Config, l.WorkingDir, l.Flags); err != nil {
		return err
	}
	p.launch = l
	return readerOf(p.old.settings.dirs()...).Try(func() (err error) {
		if p.files, err = p.old.findFiles(); err != nil || !p.usesRecord {
			return err
		}
		hasRestarted, err := p.files.ShowRestart(l.Seen, p.old.rollPolicy())
		if hasRestarted {
			p.flagsProblem = errRestarted
		}
		return err
	})
}

var errRestarted = errUnknownFlags("ZooKeeper has restarted since its JVM flags were recorded",
	" Add '--jvm-flags "+recordedFlags+"' if they have not changed.")

func errUnknownFlags(why, more string) error {
	return fmt.Errorf("%s. %s. Run this command with --dry-run while ZooKeeper runs, and do not restart it afterwards.%s "+
		"If ZooKeeper cannot start, or runs in a container or in another program, add --jvm-flags '-Dkey=value ...', or '--jvm-flags %s'",
		why, flagsMatter, more, noFlags)
}

// printFlagKeys lets the operator see that the flags are those that ZooKeeper had.
func (p *offlinePlan) printFlagKeys(out io.Writer) {
	var keys []string
	for _, s := range p.old.settings {
		if s.IsFlag && s.Support != config.Ignored && !slices.Contains(locationKeys, s.Name) {
			keys = append(keys, s.Name)
		}
	}
	fmt.Fprintf(out, "The keys taken from its JVM flags: %s.\n", cmp.Or(shown(strings.Join(keys, ", ")), "none"))
}

// checkFlags returns an error unless the flags are known to be those of ZooKeeper's last run.
func (p *offlinePlan) checkFlags(ctx context.Context) error {
	if p.usesRecord && p.launch.Unit != "" && hasUnitStarted(ctx, p.launch.Unit, p.launch.Seen.Time) {
		return errRestarted
	}
	return p.flagsProblem
}

// hasUnitStarted asks the journal, which also knows of a run that has left no trace in the data.
func hasUnitStarted(ctx context.Context, unit string, since time.Time) bool {
	const unitStarted = "MESSAGE_ID=39f53479d3a045ac8e11786248231fbf"
	entries, _ := exec.CommandContext(ctx, "journalctl", "--quiet", fmt.Sprintf("--since=@%d.%06d", since.Unix(), since.Nanosecond()/1000),
		unitStarted, "UNIT="+unit+".service").Output() // without a journal, the data files remain as evidence
	return len(entries) > 0
}

// rollPolicy returns the settings by which the server begins a new log.
func (o *oldServer) rollPolicy() zookeeper.RollPolicy {
	policy := zookeeper.RollPolicy{SnapCount: 100_000, SnapBytes: 4 << 30, IsStandalone: o.isStandalone()}
	for _, s := range o.settings { // Troupe may ignore these keys
		switch n, _ := strconv.ParseInt(s.Value, 10, 64); {
		case n <= 0:
		case s.Name == "snapCount":
			policy.SnapCount = n
		case s.Name == "snapSizeLimitInKb", s.Name == "txnLogSizeLimitInKb":
			policy.SnapBytes = min(policy.SnapBytes, n<<10)
		}
	}
	return policy
}

// saveLaunch records the flags for later runs of the command, unless they come from the record.
func (p *offlinePlan) saveLaunch() error {
	if p.usesRecord {
		return nil
	}
	_, logs := p.files.Paths()
	p.launch.Seen = zookeeper.Mark{Time: time.Now(), Zxid: p.record.Offline.Zxid}
	p.launch.Seen.AwaitsNewLog = p.running != "" && len(logs) > 0 && findWriter(logs[len(logs)-1]) == 0
	text, err := json.MarshalIndent(p.launch, "", "  ")
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(filepath.Dir(p.file.path), 0o755); err != nil {
		return err
	}
	return access{uid: -1, gid: -1, mode: 0o600}.write(p.file.path+launchSuffix, string(text)+"\n")
}
