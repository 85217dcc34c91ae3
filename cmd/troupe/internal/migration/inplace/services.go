package inplace

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"troupe/actors/sys/shellword"
	"troupe/persistence/fileid"
)

// PackageConfig is the zoo.cfg of the package's service.
const PackageConfig = "/etc/troupe/zoo.cfg"

// isService reports whether the package's systemd unit runs the server of a zoo.cfg.
func isService(configPath string) bool {
	return fileid.Same(configPath, PackageConfig) && exists("/run/systemd/system") && exists("/usr/lib/systemd/system/troupe.service")
}

func systemctl(ctx context.Context, args ...string) error {
	if text, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return nil
}

// cancelRestarts stops the package's service, whose server does not run. After a refused start, systemd keeps trying.
func cancelRestarts(ctx context.Context, configPath string) error {
	if !isService(configPath) {
		return nil
	}
	return systemctl(ctx, "stop", "troupe.service")
}

// setStartAtBoot enables or disables the package's unit, so that a reboot gives the client ports to the server whose file has them.
func setStartAtBoot(ctx context.Context, configPath string, starts bool, out io.Writer) error {
	verb, effect := "disable", "no longer starts"
	if starts {
		verb, effect = "enable", "starts"
	}
	if !isService(configPath) {
		fmt.Fprintf(out, "Make sure that Troupe %s at boot.\n", effect)
		return nil
	}
	if err := systemctl(ctx, verb, "troupe.service"); err != nil {
		return err
	}
	syscall.Sync() // systemctl does not make its link durable
	fmt.Fprintf(out, "Troupe %s at boot.\n", effect)
	return nil
}

// warnOfDependentServices names the services that systemd restarts and stops with ZooKeeper's, as it often does Kafka's.
func (p *plan) warnOfDependentServices(ctx context.Context) {
	if p.record.OldUnit == "" {
		return
	}
	old := p.record.OldUnit + ".service"
	// A target passes a restart on. For each unit that is reached, toEdit has the one that requires ZooKeeper's.
	toEdit := map[string]string{}
	for queue := []string{old}; len(queue) > 0; queue = queue[1:] {
		unit := queue[0]
		text, err := exec.CommandContext(ctx, "systemctl", "show", "--property=RequiredBy,RequisiteOf,BoundBy,ConsistsOf", "--value", "--", unit).Output()
		if err != nil {
			p.warnf("cannot tell which services restart with %s: systemctl: %v", unit, err)
			return
		}
		for _, name := range slices.Sorted(strings.FieldsSeq(string(text))) {
			if name == old || toEdit[name] != "" {
				continue
			}
			toEdit[name] = cmp.Or(toEdit[unit], name)
			switch filepath.Ext(name) {
			case ".target":
				queue = append(queue, name)
			case ".service":
				p.warnf("systemd restarts and stops %s together with ZooKeeper: first remove %s from %s, with 'systemctl edit --full %[3]s'", name, old, toEdit[name])
			}
		}
	}
}

// commands are the steps of a migration, as the operator types them.
type commands struct {
	prepare, switchServers, startTroupe, stopTroupe, restartOld, retireOld, cutover string
}

func (r *record) commands(configPath string) commands {
	path := shellword.Quote(configPath)
	takeover := "troupe takeover " + path
	if configPath == PackageConfig {
		takeover = "troupe takeover"
	}
	c := commands{
		prepare:     takeover + " --prepare " + shellword.Quote(r.OldConfig),
		startTroupe: "troupe start " + path,
		stopTroupe:  "troupe stop " + path,
		restartOld:  "restart ZooKeeper",
		retireOld:   takeover + " --finish",
		cutover:     takeover + " --cutover",
	}
	if r.Offline != nil {
		c.prepare = takeover + " --offline " + shellword.Quote(r.OldConfig)
	}
	if r.QuorumPortFlag != 0 {
		c.prepare += fmt.Sprint(" --quorum-port ", r.QuorumPortFlag)
	}
	if isService(configPath) {
		c.startTroupe = "systemctl start troupe"
		c.stopTroupe = "systemctl stop troupe"
	}
	c.switchServers = "restart ZooKeeper, and then run: " + c.startTroupe
	if r.OldUnit != "" {
		c.restartOld = "systemctl restart " + shellword.Quote(r.OldUnit)
		c.switchServers = c.restartOld + " && " + c.startTroupe
	}
	return c
}
