//go:build integration

package pages

import (
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

func TestDiagnostics_DocumentedCommandsWorkUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	profile := commandsOf(t, "diagnostics", "## Profile a server with pprof")
	anonymous := strings.Replace(profile[strings.LastIndex(profile, "curl"):], "-u super ", "", 1)
	profile = strings.ReplaceAll(profile, "-u super ", "-u super:secret ") // in place of the prompt
	out := newPlainSite(t).run(admin, configure("clientPort=2181\n$(troupe digest --auth digest:super:secret)")+startUnderLoad("troupe", ":2181")+
		on(commandsOf(t, "diagnostics", "## Change the log level")+"troupe log-level zoo.cfg\n"+
			commandsOf(t, "diagnostics", "## Collect a support bundle")+"tar -tzf incident.tar.gz\n"+
			profile+"gzip -t < cpu.pprof\ngzip -t < heap.pprof\n", "zk1")+finishLoad+
		on(strings.TrimSpace(anonymous)+" || echo refused\n", "zk1"))
	wantInOrder(t, out, "\ndebug until 20", "\ndebug until 20", "incident.tar.gz has", "incident/health.json", "local/zoo.cfg",
		"server-1/cpu.pprof", "server-1/recent.log",
		"server-2/cpu.pprof", "server-3/recent.log", "error: 401", "\nrefused\n")
}
