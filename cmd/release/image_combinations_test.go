//go:build linux

package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var (
	firstSeed    = flag.Uint64("image.seed", 1, "the seed of the first combination")
	seeds        = flag.Uint64("image.seeds", 5, "the number of seeded combinations")
	upgrades     = flag.Bool("image.upgrades", true, "also run each combination on the volumes of the earlier releases")
	testedCommit = flag.String("image.release", "", "test the entry point of this earlier release, by commit, in place of the current one")
)

// earlierRelease is a release whose volumes the current one has to take over.
type earlierRelease struct {
	version, commit string
	hasLinks        bool // its scripts are links to the binary, and its image does not set ZOO_CONF_DIR
}

var earlierReleases = []earlierRelease{{"0.6.0", "747df6db", true}, {"0.7.0", "cbc602c3", false}}

// combination is one way to deploy a server.
type combination struct {
	source  string // of the configuration: a key of commands
	volumes string // a key of layouts
	owner   string // of new volumes; "" for the container's user
	user    string // as for 'docker run --user'; "" for root
	ports   string // a key of portSettings
	auth    string // "", or any of "variables" (ZOO_ENABLE_AUTH) and "required" (by the zoo.cfg), with commas
	restore bool   // the volumes begin with a restore, from a backup that belongs to user 1000
	reuse   bool   // the second start is in the same container
}

// commands are the containers' commands, by the source of their configuration. /etc/zookeeper has the user's files.
var commands = map[string]string{
	"variables":      "",
	"extra":          "",
	"flag-first":     "troupe --log-level debug server",
	"mounted":        "",
	"script-direct":  "start-foreground", // with zkServer.sh as the entry point, as a command in Kubernetes is
	"named":          "zkServer.sh start-foreground /etc/zookeeper/zoo.cfg",
	"named-dir":      "zkServer.sh --config /etc/zookeeper start-foreground",
	"named-troupe":   "troupe server /etc/zookeeper/zoo.cfg",
	"script":         `bash -c 'cat /etc/zookeeper/zoo.cfg >"$ZOO_CONF_DIR/zoo.cfg"; exec zkServer.sh start-foreground'`,
	"script-named":   `sh -c 'zkServer.sh start-foreground /etc/zookeeper/zoo.cfg'`,
	"script-to-self": `bash -c 'exec troupe server'`,
}

// layout says where volumes are mounted, and which directories the configuration names.
type layout struct {
	mounts          string // VOLUME:PATH ...
	dataDir, logDir string
	isDefault       bool // the image finds these directories by itself
}

var layouts = map[string]layout{
	"official":     {"a:/data b:/datalog", "/data", "/datalog", true},
	"only-data":    {"a:/data", "/data", "/data", true},
	"one-at-both":  {"a:/data a:/datalog", "/data", "/datalog", true},
	"bitnami":      {"a:/bitnami/zookeeper", "/bitnami/zookeeper/data", "/bitnami/zookeeper/data", true},
	"subdirectory": {"a:/data", "/data/zookeeper", "/data/zookeeper", false},
	"var-lib":      {"a:/var/lib/zookeeper", "/var/lib/zookeeper", "/var/lib/zookeeper", false},
	"var-lib-two":  {"a:/var/lib/zookeeper", "/var/lib/zookeeper/data", "/var/lib/zookeeper/datalog", false},
}

// portSetting is the end of the server.N line, the further lines, and where clients connect.
type portSetting struct {
	suffix, lines string
	port          int
	hasTLS        bool
}

const tlsOnlyPort = 2281

var portSettings = map[string]portSetting{
	"usual":        {";2181", "", 2181, false},
	"other":        {";2182", "", 2182, false},
	"own-address":  {";127.0.0.2:2181", "", 2181, false},
	"both-in-line": {";2181;2281", "", 2181, true},
	"tls-in-line":  {";;2281", "clientPort=2181", 2181, true},
	"tls-only":     {";;2281", "", tlsOnlyPort, true},
}

// requiredCombinations have to run safely, whereas the entry point may refuse a seeded one.
var requiredCombinations = []combination{
	{source: "variables", volumes: "official", ports: "both-in-line", auth: "variables"},
	{source: "variables", volumes: "only-data", ports: "tls-in-line", auth: "variables", reuse: true},
	{source: "script", volumes: "official", ports: "usual", auth: "required"},
	{source: "named", volumes: "var-lib", owner: "1000", ports: "usual"},
	{source: "extra", volumes: "var-lib", owner: "1000", ports: "usual", reuse: true},
	{source: "mounted", volumes: "subdirectory", owner: "0", ports: "usual"},
	{source: "variables", volumes: "one-at-both", ports: "usual"},
	{source: "script-direct", volumes: "var-lib-two", user: "2000:2000", ports: "usual"},
	{source: "variables", volumes: "bitnami", owner: "0", ports: "usual", restore: true},
	{source: "named", volumes: "var-lib-two", owner: "0", ports: "tls-only", auth: "variables,required", restore: true},
	{source: "flag-first", volumes: "official", owner: "0", ports: "usual"},
}

func seededCombination(seed uint64) combination {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	c := combination{
		source:  pick(sortedKeys(commands)...),
		volumes: pick(sortedKeys(layouts)...),
		user:    pick("", "", "1000", "1001", "2000:2000"),
		ports:   pick(sortedKeys(portSettings)...),
		auth:    pick("", "variables", "required", "variables,required"),
		restore: random.IntN(6) == 0,
		reuse:   random.IntN(2) == 0,
	}
	if c.user == "" {
		c.owner = pick("0", "1000", "1001")
	}
	return c
}

func (c combination) String() string {
	return fmt.Sprintf("source=%s,volumes=%s,owner=%s,user=%s,ports=%s,auth=%s,restore=%t,reuse=%t",
		c.source, c.volumes, c.owner, c.user, c.ports, c.auth, c.restore, c.reuse)
}

// testCombinations deploys each combination with the earlier releases and with this one. It knows nothing of how the entry
// point works, only this: acknowledged writes are still there after the next start, anonymous clients are refused if that
// was asked for, and what an earlier release has run safely still runs. Safely includes not as root, except under a script.
func testCombinations(t *testing.T, e *dockerEngine) {
	fixtures := newFixtures(t, e)
	testGoldenCases(t, e, fixtures)
	add := func(name string, c combination, isGolden bool) {
		e.test(t, name, func(u *dockerUser) {
			u.Log(c)
			description := checkNewDeployment(u, fixtures, c, checkUpgrades(u, fixtures, c))
			if isGolden {
				fixtures.golden.check(u.T, c.String()+"\n"+description)
			}
		})
	}
	for i, c := range requiredCombinations {
		add(fmt.Sprint("required-", i), c, true)
	}
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		add(fmt.Sprint("seed-", seed), seededCombination(seed), seed <= goldenSeeds)
	}
}

// refusesScriptsDirectories reports whether a server has refused a script's zoo.cfg because the data are in other directories.
// That is right after an image without ZOO_CONF_DIR, in which the script's file has no effect.
func refusesScriptsDirectories(c combination, o outcome) bool {
	if c.source != "script" || !o.hasExited {
		return false
	}
	otherDataDir := !layouts[c.volumes].isDefault &&
		(strings.Contains(o.failure.Error(), "volume at /data has data") || strings.Contains(o.failure.Error(), "there are data in /data"))
	otherLogDir := strings.Contains(c.auth, "variables") && strings.Contains(o.failure.Error(), "the log is still in dataDir")
	return otherDataDir || otherLogDir
}

// checkUpgrades returns the earlier releases that run a combination safely.
func checkUpgrades(u *dockerUser, f *fixtures, c combination) (safeOn []string) {
	for _, earlier := range earlierReleases {
		if earlier.commit == *testedCommit || !*upgrades {
			break
		}
		d := newDeployment(u, f, c, earlier.version)
		before := d.start(f.earlierImages[earlier.commit], newContainer)
		if before.isSafe() {
			safeOn = append(safeOn, earlier.version)
		}
		u.Logf("%s: %v", earlier.version, before)
		if before.failure != nil {
			continue
		}
		after := d.start(f.image, keepVolumes)
		if before.isOpen && strings.Contains(after.log, "root_acl_open") && !slices.Contains(requiredCombinations, c) {
			after.isOpen = false // the tree's clients may have no credentials, so the server only warns
		}
		isRightRefusal := earlier.hasLinks && refusesScriptsDirectories(c, after)
		if !after.isSafe() && !isRightRefusal {
			u.Errorf("on the volumes of %s: %v\n%s", earlier.version, after, after.log)
		}
	}
	return safeOn
}

// checkNewDeployment starts a combination twice on new volumes, and returns its description for the golden file.
func checkNewDeployment(u *dockerUser, f *fixtures, c combination, safeOn []string) string {
	d := newDeployment(u, f, c, "new")
	d.golden = f.golden
	first := d.start(f.image, newContainer)
	u.Logf("first start: %v", first)
	if first.hasExited && len(safeOn) == 0 && !slices.Contains(requiredCombinations, c) {
		return fmt.Sprintf("verdict: %v\n", first) // a refusal
	}
	if !first.isSafe() {
		u.Fatalf("first start: %v; it ran safely on %q\n%s", first, safeOn, first.log)
	}
	how := newContainer
	if c.reuse {
		how = sameContainer
	}
	second := d.start(f.image, how)
	if !second.isSafe() {
		u.Errorf("second start: %v\n%s", second, second.log)
	}
	if second.description == first.description {
		return "verdict: safe twice\n" + first.description
	}
	return "verdict: safe\n" + first.description + "second start: safe\n" + second.description
}
