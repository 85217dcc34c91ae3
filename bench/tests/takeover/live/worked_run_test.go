//go:build integration

package live

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

// The paths of Debian's ZooKeeper package.
const (
	debianConf = "/etc/zookeeper/conf"
	zkServer   = "/usr/share/zookeeper/bin/zkServer.sh"
)

// migrateAsPrinted runs every command of the manual's section on new machines, on the hosts that the text names, and compares the
// output. The old servers have Debian's package with its default settings.
func migrateAsPrinted(t *testing.T, r run) {
	three := []int64{1, 2, 3}
	s := newSite(t, r, plan{WorkedRun: true, OldIDs: three, NewIDs: three, OldVoters: 3, NewVoters: 3, PlaintextPort: true})
	for _, v := range s.old {
		v.installDebianPackage()
	}
	for _, v := range s.new {
		require.NoError(t, os.MkdirAll(v.path("data"), 0o700))
	}
	start(s.old...)
	s.oldLeader()
	w := startWorkload(s) // its clients have all addresses, so they move without the restart of step 2

	for _, in := range s.instructions() {
		hosts := in.hosts
		if in.restartsOldServers() {
			hosts = s.leaderLast(hosts)
		}
		for _, v := range hosts {
			if in.restartsOldServers() {
				v.closeClientPortTwice(in)
			} else {
				v.carryOut(in)
			}
		}
		w.awaitProgress()
		if strings.Contains(in.commands, "--closed") {
			for _, v := range s.new {
				v.awaitOutput(status, "ZooKeeper still answers")
			}
		} else {
			s.wantNoStatusWarning()
		}
	}

	for _, v := range s.servers() {
		if v.process.Running() == v.isOld() {
			t.Errorf("at the end, %s is running = %t", v.name, v.process.Running())
		}
	}
	w.verify()
	w.stop()
	w.wantWrites(s.new...)
	s.wantNoAlarms()
}

// installDebianPackage copies the package's configuration, and makes the server one of three.
func (v *server) installDebianPackage() {
	const example = "/etc/zookeeper/conf_example/"
	for _, name := range []string{"zoo.cfg", "log4j.properties"} {
		v.write(v.path(name), v.read(example+name))
	}
	v.write(v.path("environment"), v.read(example+"environment")+
		fmt.Sprintf("\nZOO_LOG_DIR=%s\nJMXDISABLE=true\nJVMFLAGS=%q\n", v.path(""), strings.Join(javaFlags(), " ")))
	v.write(v.path("data/myid"), fmt.Sprintln(v.id))
	v.edit(`^dataDir=.*`, "dataDir="+v.path("data"))
	v.appendConfig("", "maxSessionTimeout=300000", "forceSync=no", "preAllocSize=64") // for a busy machine
	for _, m := range v.old {
		v.appendConfig(fmt.Sprintf("server.%d=%s:%d:%d", m.id, m.name, quorumPort, electionPort))
	}
}

// instruction is a block of commands in the manual.
type instruction struct {
	hosts    []*server
	commands string
	output   string // of the last command; "" if the manual shows none
}

func (in instruction) restartsOldServers() bool {
	return strings.Contains(in.commands, "systemctl restart zookeeper")
}

var (
	printedInstruction = regexp.MustCompile("(?m)^On (.*):\n\n```sh\n([^`]*)\n```\n(?:\n```text\n([^`]*)\n```)?")
	// mayDiffer matches what an example cannot foretell.
	mayDiffer = regexp.MustCompile(`0x[0-9a-f]+|leader is old\d|Mode: (leader|follower)`)
)

func (s *site) instructions() (all []instruction) {
	_, section, _ := strings.Cut(s.page(liveMigration), "\n## Migrate to new machines")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range printedInstruction.FindAllStringSubmatch(section, -1) {
		hosts := slices.DeleteFunc(s.servers(), func(v *server) bool { return !strings.Contains(m[1], "`"+v.name+"`") })
		if len(hosts) == 0 {
			s.Fatalf("%q names no host", m[1])
		}
		all = append(all, instruction{hosts, m[2], m[3]})
	}
	if blocks := strings.Count(section, "```sh"); blocks == 0 || blocks != len(all) {
		s.Fatalf("the section has %d blocks of commands, of which %d say where to run them", blocks, len(all))
	}
	return all
}

// carryOut runs an instruction's commands. The test takes the place of systemd. As the manual says, the last command is
// repeated until it prints what it should.
func (v *server) carryOut(in instruction) {
	v.step("on %s: %s", v.name, in.commands)
	own := strings.NewReplacer("echo 1 >", fmt.Sprintf("echo %d >", v.id), "/var/lib/zookeeper", v.path("data"))
	lines := strings.Split(own.Replace(in.commands), "\n")
	var last string
	if in.output != "" {
		last = lines[len(lines)-1]
		lines = lines[:len(lines)-1]
	}
	for len(lines) > 0 {
		n := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "systemctl ") })
		switch n {
		case 0:
			v.systemctl(lines[0])
			lines = lines[1:]
			continue
		case -1:
			n = len(lines)
		}
		v.must(strings.Join(lines[:n], "\n"))
		lines = lines[n:]
	}
	if last != "" {
		v.awaitPrintedOutput(last, in.output)
	}
}

// closeClientPortTwice carries out the instruction that closes an old server's client port, and repeats its edit, as an
// operator does who pastes it twice. The undo file must still be the original.
func (v *server) closeClientPortTwice(in instruction) {
	original := v.read(v.path("zoo.cfg"))
	v.carryOut(in)
	closed := v.read(v.path("zoo.cfg"))
	edit, _, _ := strings.Cut(in.commands, "systemctl")
	v.must(edit)
	for file, want := range map[string]string{"zoo.cfg": closed, "zoo.cfg.open": original} {
		if got := v.read(v.path(file)); got != want {
			v.Errorf("after a second paste, %s on %s is\n%s\nwant\n%s", file, v.name, got, want)
		}
	}
}

func (v *server) systemctl(command string) {
	service := "troupe"
	if v.isOld() {
		service = "zookeeper"
	}
	switch command {
	case "systemctl enable --now " + service:
		v.start()
	case "systemctl stop " + service + " && systemctl mask " + service:
		v.stop()
	case "systemctl restart " + service:
		v.stop()
		v.start()
	default:
		v.Fatalf("%s cannot run %q", v.name, command)
	}
}

// awaitPrintedOutput repeats a command until it succeeds. It must then have printed the example, in which an ellipsis
// stands for any text, and no warning.
func (v *server) awaitPrintedOutput(command, example string) {
	var out string
	v.await(command+" succeeds", func() (err error) {
		out, err = v.try(command)
		if err == nil && strings.Contains(out, "No old client port could be tried") { // the machine is too busy
			return errors.New(out)
		}
		return err
	})
	pattern := regexp.QuoteMeta(mayDiffer.ReplaceAllString(example, "?"))
	pattern = strings.NewReplacer("\n…", ".*", "…", ".*").Replace(pattern)
	if !regexp.MustCompile("(?s)^"+pattern+"\n?$").MatchString(mayDiffer.ReplaceAllString(out, "?")) || hasWarning(out) {
		v.Errorf("%s on %s prints\n%s\nbut the manual shows\n%s", command, v.name, out, example)
	}
}

func hasWarning(out string) bool {
	return strings.Contains(strings.ToLower(out), "warning") || strings.Contains(out, "takeover_at_risk")
}

// wantNoStatusWarning waits until all new servers serve, without a warning.
func (s *site) wantNoStatusWarning() {
	for _, v := range s.new {
		s.await(v.name+" serves without a warning", func() error {
			out, err := v.try(status)
			if hasWarning(out) {
				return errors.New(out)
			}
			return err
		})
	}
}
