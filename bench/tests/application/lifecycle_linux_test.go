//go:build integration

package application

import (
	"bufio"
	"io"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/bench/tests/library"
	"troupe/bench/tests/servertest"
)

// service connects, and prints the states that kazoo has reported until it has reconnected.
const service = `
import os, queue
from kazoo.client import KazooClient
zk = KazooClient(os.environ["TROUPE_SERVER"])
zk.start()
states = queue.Queue()
zk.add_listener(states.put)
seen = []
while "CONNECTED" not in seen:
    seen.append(states.get())
print("states:", *seen)
`

func TestPartitions_OnlyTheLongOneExpiresTheSession(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
	for fault, want := range map[string]string{
		"short-partition": `(?s)short-partition hits.*is disconnected.*is resumed.*states: SUSPENDED CONNECTED\n`,
		"long-partition":  `(?s)long-partition hits.*expires.*tells the client.*states: SUSPENDED LOST CONNECTED\n`,
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			expectReport(t, chaosCommand(t, lightLoad+"--for 1ms --faults "+fault, python, "-c", service), "PASSED", want)
		})
	}
}

func TestExpiry_IsRepeatedForALateRegistration(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
	const registersAfterTheFirstFault = service + `
zk.retry(lambda: zk.exists("/late") or zk.create("/late", ephemeral=True))
while states.get() != "LOST":
    pass
`
	cmd := chaosCommand(t, lightLoad+"--faults expire-session,lose-replies,long-partition", python, "-c", registersAfterTheFirstFault)
	expectReport(t, cmd, "PASSED", `loses 1 ephemeral znode: /late\n.*expire-session ends`)
}

func TestCommand_VerdictSaysHowItHasEnded(t *testing.T) {
	t.Parallel()
	const failed = "FAILED: the application failed: the command "
	const daemon = `"$TROUPE" mirror --instances /a file & wait`
	for name, c := range map[string]struct{ fault, script, verdict string }{
		"never connects":   {"drop-connections", "true", failed + "never connected"},
		"ends too early":   {"lose-replies", `"$TROUPE" cli ls /`, failed + "ended or disconnected before the first fault"},
		"never writes":     {"lose-replies", "trap 'exit 0' TERM; " + daemon, failed + ".*gave lose-replies nothing to hit"},
		"never exits":      {"drop-connections", daemon, failed + "was stopped with status 143, because it still ran"},
		"hangs like a JVM": {"drop-connections", "trap 'exit 143' TERM; " + daemon, failed + "was stopped with status 143.*--service"},
		"handles SIGTERM":  {"drop-connections", "trap 'exit 0' TERM; " + daemon, "PASSED"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expectReport(t, chaosCommand(t, lightLoad+"--for 1ms --grace 0 --faults "+c.fault, "sh", "-c", c.script), c.verdict)
		})
	}
}

func TestCommand_MayProtectTheRoot(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
	const protectsRoot = service + `
from kazoo.security import make_digest_acl
zk.set_acls("/", [make_digest_acl("app", "secret", all=True)])
`
	const flags = lightLoad + "--for 1ms --faults drop-connections --config localSessionsEnabled=true,localSessionsUpgradingEnabled=true"
	expectReport(t, chaosCommand(t, flags, python, "-c", protectsRoot), "PASSED", `equal +holds`)
}

func TestSignal_LeavesNoProcessBehind(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			cmd := chaosCommand(t, lightLoad, "sh", "-c", `(setsid sh -c 'echo daemon $$; exec sleep 600' &); sleep 600`)
			pipe, err := cmd.StdoutPipe()
			require.NoError(t, err)
			cmd.Stderr = cmd.Stdout
			require.NoError(t, cmd.Start())
			output := bufio.NewReader(pipe)
			var daemon []string
			for daemon == nil {
				line, err := output.ReadString('\n')
				require.NoError(t, err)
				daemon = regexp.MustCompile(`daemon (\d+)`).FindStringSubmatch(line)
			}
			pid, err := strconv.Atoi(daemon[1])
			require.NoError(t, err)
			require.NoError(t, cmd.Process.Signal(sig))
			rest, err := io.ReadAll(output)
			require.NoError(t, err)
			if err := cmd.Wait(); err == nil || strings.Contains(string(rest), "\nINTERRUPTED: ") != (sig == syscall.SIGINT) {
				t.Errorf("%v, want a failure without a verdict:\n%s", err, rest)
			}
			wait.Until(t, "the command's daemon has ended", func() bool {
				_, err := proc.Stat(pid)
				return err != nil
			})
		})
	}
}
