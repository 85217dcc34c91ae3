//go:build integration

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// scriptStep is a command, and what a script matches in its standard output.
type scriptStep struct {
	command string // $CFG is the zoo.cfg, $SERVER the client address, and $DIR a scratch directory
	status  int
	lines   []string // regular expressions, each of which matches whole lines
}

const zxidPattern = `0x[0-9a-f]+`

// operatorScript runs in order, on one standalone server.
var operatorScript = []scriptStep{
	{command: "check $CFG", lines: []string{`.*A server would start with it\.`}},
	{command: "start $CFG", lines: []string{`Starting troupe \.\.\. STARTED`, `Process \d+ .*, its log is \S+`}},
	{command: "status $CFG", lines: []string{`Client port found: \d+\. Client address: \S+\. Client SSL: false\.`, `Mode: standalone`}},
	{command: "cli --server $SERVER create -p /app/config value", lines: []string{`Created /app/config`}},
	{command: "cli --server $SERVER get /app/config", lines: []string{`value`}},
	{command: "cli --server $SERVER ls /", lines: []string{`\[app, zookeeper\]`}},
	{command: "cli --server $SERVER stat /app/config", lines: []string{`cZxid = ` + zxidPattern, `dataVersion = 0`, `dataLength = 5`}},
	{command: "ensemble health $CFG --wait 1m",
		lines: []string{`healthy: .*`, `SERVER +HOST +ROLE +STATE +LAG +SAFE TO STOP +VERSION.*`}},
	{command: "reload $CFG", lines: []string{`reloaded: the configuration and credentials on disk are in use`}},
	{command: "backup $CFG --to $DIR/backup", lines: []string{`\S+ has all data at zxid ` + zxidPattern + `: \d+ bytes\.`}},
	{command: "backup $CFG --to $DIR/backup", lines: []string{`\S+ has all data at zxid ` + zxidPattern + `: nothing was written since\.`}},
	{command: "backup verify $DIR/backup", lines: []string{`No gaps\.`, `Replayed .* to zxid ` + zxidPattern + `: \d+ znodes, digest \S+\. .*`}},
	{command: "export --server $SERVER --path /app --to $DIR/app.yaml", lines: []string{`\S+ has 2 znodes of /app\.`}},
	{command: "cli --server $SERVER deleteall /app"},
	{command: "log /app/config $CFG", lines: []string{`.*` + zxidPattern + `.*create.*`, `To undo the deletion of /app\S*, print a plan with this command:`}},
	{command: "import $DIR/app.yaml --server $SERVER", lines: []string{`Applied: 2 created, 0 overwritten, 0 conflicts\.`}},
	{command: "compare $SERVER $SERVER", lines: []string{`Equal: \d+ znodes\.`}},
	{command: "debug $CFG --to $DIR/bundle.tar.gz", lines: []string{`\S+ has \d+ files\.`}},
	{command: "stop $CFG", lines: []string{`Stopping troupe \.\.\. STOPPED`}},
	{command: "repair $CFG", lines: []string{`No damage was found, and nothing was changed\.`}},
	{command: "export $CFG --to $DIR/export", lines: []string{`\S+/snapshot\.[0-9a-f]+: \d+ znodes and \d+ sessions at zxid ` + zxidPattern + `\.`}},
	{command: "restore $CFG --from $DIR/backup --dry-run", lines: []string{
		`The backup can be restored to zxid ` + zxidPattern + `: \d+ znodes\.`, `Dry run: nothing was changed\.`}},
	{command: "restore $CFG --from $DIR/backup --replace", lines: []string{`\S+ has the backup of zxid ` + zxidPattern + `: \d+ znodes\.`}},
}

func TestOutput_KeepsLinesThatScriptsParse(t *testing.T) {
	t.Parallel()
	runOperatorScript(t, cmdtest.Binary(t))
}

// This proves that the script's patterns are those of the released output.
func TestOutput_ScriptWorksWithPreviousRelease(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	runOperatorScript(t, servertest.ReleasedBinary(t, servertest.PreviousRelease))
}

func runOperatorScript(t *testing.T, program string) {
	ports, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	dir := t.TempDir()
	cfg := filepath.Join(dir, "zoo.cfg")
	text := fmt.Sprintf("dataDir=%s/data\nclientPortAddress=127.0.0.1\nclientPort=%d\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=%d\n",
		dir, ports[0], ports[1])
	require.NoError(t, os.WriteFile(cfg, []byte(text), 0o600))
	t.Cleanup(func() { // in case the script ends early
		if out, err := exec.Command(program, "stop", cfg).CombinedOutput(); err != nil {
			t.Logf("troupe stop: %v: %s", err, out)
		}
	})
	variables := strings.NewReplacer("$CFG", cfg, "$SERVER", fmt.Sprint("127.0.0.1:", ports[0]), "$DIR", dir)
	for _, step := range operatorScript {
		cmd := exec.CommandContext(wait.Context(t), program, strings.Fields(variables.Replace(step.command))...)
		var out, errs bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &errs
		if err := cmd.Run(); cmd.ProcessState.ExitCode() != step.status {
			t.Fatalf("troupe %s: %v, want status %d\n%s%s", step.command, err, step.status, &out, &errs)
		}
		for _, line := range step.lines {
			if !regexp.MustCompile(`(?m)^` + line + `$`).Match(out.Bytes()) {
				t.Errorf("troupe %s: no line matches %s\n%s", step.command, line, &out)
			}
		}
	}
}
