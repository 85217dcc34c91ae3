package entrypoint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func imageHost() host {
	return host{
		inImage:              true,
		exists:               func(path string) bool { return path == "/conf/zoo.cfg" },
		isUsersScript:        func(program string) bool { return strings.HasPrefix(program, "/scripts/") },
		configInUse:          func(string) string { return "" },
		mayHaveStagedRestore: func() bool { return false },
		parse: func(args []string, path string) Command {
			purposes := map[string]Purpose{"server": StartsServer, "check": ChecksConfig, "repair": ChangesData, "recover": RecoversData}
			return Command{Purpose: purposes[args[0]], ConfigPath: path}
		},
	}
}

func TestDecide_SetsUpOnlyWhatTheCommandNeeds(t *testing.T) {
	const (
		files    = "resolve record-config write-config use-temporary-jaas export-config create-data-dirs "
		ownStart = "[ask-kubernetes " + files + "drop-root initialize-data restore-staged] "
		reader   = "[resolve assume-myid write-missing-config export-config drop-root-without-changes] "
	)
	for line, want := range map[string]string{
		"troupe --as-script /docker-entrypoint.sh":     ownStart + "apache-script",
		"entrypoint.sh /run.sh":                        ownStart + "apache-script",
		"entrypoint.sh troupe server":                  ownStart + "troupe",
		"zkServer.sh start":                            "[ask-kubernetes " + files + "initialize-data restore-staged] apache-script",
		"zkServer.sh start /drill.cfg":                 "[" + files + "initialize-data] apache-script",
		"zkServer.sh status":                           "[] apache-script",
		"troupe check":                                 "[predict-handover] troupe",
		"troupe recover":                               "[resolve write-config use-temporary-jaas export-config create-data-dirs initialize-data] troupe",
		"entrypoint.sh troupe recover":                 "[resolve write-config use-temporary-jaas export-config create-data-dirs drop-root initialize-data] troupe",
		"troupe repair":                                "[] troupe",
		"entrypoint.sh zkServer.sh status":             reader + "apache-script",
		"entrypoint.sh zkCli.sh":                       "[prepare-script] own-script",
		"entrypoint.sh /scripts/run.sh":                "[prepare-script] users-program",
		"entrypoint.sh bash -c x troupe-chart-test":    reader + "helm-test",
		"entrypoint.sh bash -c x troupe-chart-restore": "[] nothing",
		"entrypoint.sh bash -c x other":                "[prepare-script] users-program",
	} {
		p := decide(enter(imageHost(), strings.Fields(line), environ{"ZOOCFGDIR=/conf"}))
		if got := fmt.Sprintf("%v %s", p.steps, p.program); got != want {
			t.Errorf("%s: the plan is %s, want %s", line, got, want)
		}
	}
}

func TestDecide_ChildDoesNotSetUpAgain(t *testing.T) {
	parent := decide(enter(imageHost(), []string{"zkServer.sh", "start"}, environ{"ZOOCFGDIR=/conf"}))
	if child := decide(enter(imageHost(), []string{"troupe", "server"}, parent.env)); len(child.steps) > 0 {
		t.Errorf("the steps are %v, want none", child.steps)
	}
}

func TestDecide_ChangesNothingOutsideTheImage(t *testing.T) {
	env := environ{"ZOO_CONF_DIR=/other", "ZOOCFGDIR=/conf"}
	for _, line := range []string{"troupe server", "zkServer.sh start"} {
		if p := decide(enter(host{}, strings.Fields(line), env)); len(p.steps) > 0 || !slices.Equal(p.env, env) {
			t.Errorf("%s: the steps are %v and the variables %q, want no steps and %q", line, p.steps, p.env, env)
		}
	}
}
