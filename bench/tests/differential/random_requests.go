package differential

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"troupe/wire"
)

// RequestGenerator produces random steps over a few connections and a small tree, so that they often conflict. It avoids what
// is nondeterministic in ZooKeeper: requests that are answered out of order (auth) are sent alone, and a request whose
// ACL check races with a setACL is not in the same burst.
type RequestGenerator struct {
	rng       *rand.Rand
	conns     []string
	ensemble  bool            // generate steps for an ensemble, not for a standalone server
	burst     int             // maximum number of requests that are pipelined in one write
	open      map[string]bool // connections that are open
	resumable map[string]bool // connections whose session can be resumed
}

// superUserConn is the superuser's connection. It keeps the tree from filling up with znodes that nobody else can delete.
const superUserConn = "super"

// SuperUserConfig is the zoo.cfg line that makes the random test's privileged connection the superuser.
const SuperUserConfig = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="

// NewRequestGenerator returns a generator of random requests, which pipelines at most the given number of requests. If the
// flag is true, the requests are meant for an ensemble, otherwise for a standalone server.
func NewRequestGenerator(seed uint64, maxBurst int, ensemble bool) *RequestGenerator {
	return &RequestGenerator{rng: rand.New(rand.NewPCG(seed, 0)), conns: []string{superUserConn, "a", "b", "c"}, ensemble: ensemble,
		burst: maxBurst, open: make(map[string]bool), resumable: make(map[string]bool)}
}

// Next returns the next random script step, and the number of requests in it.
func (g *RequestGenerator) Next() (*ScriptStep, int) {
	name := pick(g, g.conns)
	if !g.open[name] {
		g.open[name] = true
		return g.connect(name), 1
	}
	if g.chance(0.02) {
		return g.connectionStep(name), 1
	}
	if name == superUserConn && !g.resumable[superUserConn] {
		g.resumable[superUserConn] = true
		return requestStep(name, "auth", "0", `"digest"`, `"super:secret"`), 1
	}
	step := &ScriptStep{ConnName: name, Action: "burst"}
	for n := 1 + g.rng.IntN(g.burst); len(step.PipelinedSteps) < n; {
		one := g.request(name)
		step.PipelinedSteps = append(step.PipelinedSteps, *one)
		if one.Op == "setACL" {
			break
		}
	}
	if len(step.PipelinedSteps) == 1 {
		return &step.PipelinedSteps[0], 1
	}
	return step, len(step.PipelinedSteps)
}

// connect opens a session, or resumes the connection's previous session. In an ensemble it picks any server, but mostly
// the same follower.
func (g *RequestGenerator) connect(name string) *ScriptStep {
	step := verbStep(name, "connect", "timeout=600000")
	if name != superUserConn && g.resumable[name] && g.chance(0.5) {
		step.Args = append(step.Args, RequestToken("session="+name), RequestToken("password="+name))
	} else {
		g.resumable[name] = name != superUserConn
	}
	if g.ensemble && g.chance(0.4) {
		step.Args = append(step.Args, RequestToken("on="+pick(g, []string{otherServer, leader})))
	}
	return step
}

// connectionStep returns a step that changes the state of a connection, and so is sent alone.
func (g *RequestGenerator) connectionStep(name string) *ScriptStep {
	if name == superUserConn {
		return requestStep(name, "ping")
	}
	switch g.rng.IntN(5) {
	case 0:
		g.open[name], g.resumable[name] = false, false
		return requestStep(name, "closeSession")
	case 1:
		g.open[name] = false
		return verbStep(name, "drop")
	case 2:
		g.open[name] = false
		return pick(g, []*ScriptStep{requestStep(name, "op:500", "/"), requestStep(name, "check", "/", "-1"), requestStep(name, "deleteContainer", "/a")})
	}
	return requestStep(name, "auth", "0", `"digest"`, RequestToken(pick(g, []string{`"joe:pw"`, `"amy:pw"`})))
}

func verbStep(conn, verb string, args ...RequestToken) *ScriptStep {
	return &ScriptStep{ConnName: conn, Action: verb, Args: args}
}

func requestStep(conn, op string, args ...RequestToken) *ScriptStep {
	return &ScriptStep{ConnName: conn, Action: "request", Op: op, Args: args}
}

func (g *RequestGenerator) chance(p float64) bool { return g.rng.Float64() < p }

func pick[T any](g *RequestGenerator, list []T) T { return list[g.rng.IntN(len(list))] }

// requestGenerators lists the generators of pipelined requests, with their relative frequencies.
var requestGenerators = []struct {
	weight int
	make   func(g *RequestGenerator) (op string, args []RequestToken)
}{
	{120, (*RequestGenerator).create},
	{130, (*RequestGenerator).delete},
	{80, (*RequestGenerator).setData},
	{15, (*RequestGenerator).setACL},
	{60, (*RequestGenerator).multi},
	{120, (*RequestGenerator).read},
	{40, (*RequestGenerator).watch},
	{15, (*RequestGenerator).setWatches},
	{20, (*RequestGenerator).nonWriteRequest},
	{10, (*RequestGenerator).multiRead},
	{10, (*RequestGenerator).quota},
}

var totalWeight = func() (sum int) {
	for _, c := range requestGenerators {
		sum += c.weight
	}
	return sum
}()

func (g *RequestGenerator) request(conn string) *ScriptStep {
	n := g.rng.IntN(totalWeight)
	for _, c := range requestGenerators {
		n -= c.weight
		if n >= 0 {
			continue
		}
		op, args := c.make(g)
		if g.chance(0.02) && !(g.ensemble && neverAnswered(op)) {
			args = g.corrupt(args)
		}
		return requestStep(conn, op, args...)
	}
	panic("weights do not add up")
}

// neverAnswered reports whether an Apache ZooKeeper ensemble never replies to this operation if its body is malformed.
func neverAnswered(name string) bool {
	op, _ := parseOp(name)
	return op.IsWrite() && op != wire.OpMulti
}

// corrupt truncates a body, or appends to it.
func (g *RequestGenerator) corrupt(args []RequestToken) []RequestToken {
	whole, err := encodeBody(args, 1)
	if err != nil || len(whole) == 0 {
		return args
	}
	if g.chance(0.2) {
		return append(args, "x'00ff00'")
	}
	cut := whole[:g.rng.IntN(len(whole))]
	return []RequestToken{RequestToken("x'" + hex.EncodeToString(cut) + "'")}
}

var (
	childNames = []string{"a", "b", "c"}
	badPaths   = []RequestToken{`""`, `"a"`, "/a/", "/a//b", "//", "/a/.", "/a/../b", `"/a\x00"`, `"/\u0001"`, `"/a/\xff"`,
		"null", "/zookeeper/none/x"}
)

// path returns a path: mostly in the small tree, sometimes a system path or an invalid one.
func (g *RequestGenerator) path() RequestToken {
	switch p := g.rng.Float64(); {
	case p < 0.01:
		return pick(g, badPaths)
	case p < 0.03:
		return g.system()
	case p < 0.05:
		return "/"
	}
	return RequestToken(g.treePath())
}

// system returns a znode that always exists. In an ensemble, the config znode's timestamps differ between servers.
func (g *RequestGenerator) system() RequestToken {
	paths := []RequestToken{"/zookeeper", "/zookeeper/quota", "/zookeeper/quota/a", "/zookeeper/config"}
	if g.ensemble {
		paths = paths[:3]
	}
	return pick(g, paths)
}

func (g *RequestGenerator) treePath() string {
	var path strings.Builder
	for range 1 + g.rng.IntN(3) {
		path.WriteString("/" + pick(g, childNames))
	}
	if g.chance(0.1) {
		fmt.Fprintf(&path, "/s%010d", g.rng.IntN(12))
	}
	return path.String()
}

func (g *RequestGenerator) data() RequestToken {
	return pick(g, []RequestToken{"null", `""`, `"1"`, `"22"`, `"a little longer"`, "fill(100)"})
}

const (
	joeDigestID = "digest:joe:VAXy9ajBTglP5dEFbkRFkF33wJ4="
	amyDigestID = "digest:amy:ytedbzoRRPHPjfCmtagR0pUO0cI="
)

func (g *RequestGenerator) acl() RequestToken {
	if g.chance(0.75) {
		return "open"
	}
	perms := strconv.Itoa(g.rng.IntN(32))
	return pick(g, []RequestToken{"read", "null", "[]", `acl(31:auth:"")`, RequestToken("acl(" + perms + ":world:anyone)"),
		RequestToken("acl(" + perms + `:auth:"" 25:world:anyone)`), "acl(1:world:anyone 31:" + joeDigestID + ")",
		RequestToken("acl(31:" + amyDigestID + " 31:" + joeDigestID + " " + perms + ":ip:127.0.0.1)"), "acl(31:ip:127.0.0.0/8)",
		"acl(31:ip:10.0.0.1)", "acl(31:nope:x)", "acl(31:world:someone)", "acl(31:world:anyone 31:world:anyone)"})
}

func (g *RequestGenerator) version() RequestToken {
	if g.chance(0.8) {
		return "-1"
	}
	return RequestToken(strconv.Itoa(g.rng.IntN(4)))
}

// create returns a random create, create2, createContainer or createTTL request, with a random mode.
func (g *RequestGenerator) create() (string, []RequestToken) {
	path := g.path()
	flags := pick(g, []RequestToken{"0", "0", "0", "0", "1", "1", "2", "3", "4"})
	if g.chance(0.02) {
		flags = pick(g, []RequestToken{"5", "6", "7", "-1"})
	}
	if flags == "2" || flags == "3" {
		path = RequestToken(g.treePath() + pick(g, []string{"/", "/s"}))
	}
	op := pick(g, []string{"create", "create", "create", "create2", "create2", "createContainer", "createTTL"})
	args := []RequestToken{path, g.data(), g.acl(), flags}
	switch op {
	case "createContainer":
		// Avoid the ephemeral flag here: ZooKeeper would treat the container as ephemeral until the create is applied.
		args[3] = pick(g, []RequestToken{"0", "2", "4", "4", "5"})
	case "createTTL":
		if g.chance(0.8) {
			args[3] = pick(g, []RequestToken{"5", "6"})
		}
		args = append(args, pick(g, []RequestToken{"1000000000L", "1099511627775L", "1099511627776L", "0L"}))
	}
	return op, args
}

// delete returns a random delete request. It prefers leaf znodes, since otherwise the tree would only grow.
func (g *RequestGenerator) delete() (string, []RequestToken) {
	path := g.path()
	if g.chance(0.6) {
		path = RequestToken("/" + pick(g, childNames) + "/" + pick(g, childNames) + "/" + pick(g, childNames))
	}
	return "delete", []RequestToken{path, g.version()}
}

func (g *RequestGenerator) setData() (string, []RequestToken) {
	return "setData", []RequestToken{g.path(), g.data(), g.version()}
}

func (g *RequestGenerator) setACL() (string, []RequestToken) {
	return "setACL", []RequestToken{g.path(), g.acl(), g.version()}
}

// multi returns a random multi. For ensembles it avoids null ACLs, which a ZooKeeper ensemble never answers.
func (g *RequestGenerator) multi() (string, []RequestToken) {
	var args []RequestToken
	for range g.rng.IntN(5) {
		args = append(args, g.multiMember())
	}
	return "multi", append(args, "end")
}

func (g *RequestGenerator) multiMember() RequestToken {
	makers := []func(*RequestGenerator) (string, []RequestToken){(*RequestGenerator).create, (*RequestGenerator).create, (*RequestGenerator).delete,
		(*RequestGenerator).delete, (*RequestGenerator).setData, (*RequestGenerator).setData, (*RequestGenerator).check}
	op, args := pick(g, makers)(g)
	if g.ensemble && len(args) > 3 && args[2] == "null" {
		args[2] = "[]"
	}
	if g.chance(0.01) {
		op, args = "getData", []RequestToken{"/a", "no"}
	}
	return multiOpToken(op, args)
}

func (g *RequestGenerator) check() (string, []RequestToken) {
	return "check", []RequestToken{g.path(), g.version()}
}

func multiOpToken(op string, args []RequestToken) RequestToken {
	var s strings.Builder
	s.WriteString("{" + op)
	for _, arg := range args {
		s.WriteString(" " + string(arg))
	}
	return RequestToken(s.String() + "}")
}

func (g *RequestGenerator) multiRead() (string, []RequestToken) {
	var args []RequestToken
	for range g.rng.IntN(5) {
		args = append(args, multiOpToken(pick(g, []string{"getData", "getChildren"}), []RequestToken{RequestToken(g.treePath()), g.bool()}))
	}
	return "multiRead", append(args, "end")
}

func (g *RequestGenerator) bool() RequestToken {
	if g.chance(0.3) {
		return "yes"
	}
	return "no"
}

func (g *RequestGenerator) read() (string, []RequestToken) {
	switch op := pick(g, []string{"exists", "getData", "getChildren", "getChildren2", "getACL",
		"getAllChildrenNumber", "getEphemerals"}); op {
	case "getACL", "getAllChildrenNumber", "getEphemerals":
		return op, []RequestToken{g.path()}
	default:
		return op, []RequestToken{g.path(), g.bool()}
	}
}

func (g *RequestGenerator) watch() (string, []RequestToken) {
	path := RequestToken(g.treePath())
	if g.chance(0.1) {
		path = "/"
	}
	if g.chance(0.4) {
		return "addWatch", []RequestToken{path, pick(g, []RequestToken{"0", "1", "1", "2"})}
	}
	return pick(g, []string{"checkWatches", "removeWatches"}), []RequestToken{path, pick(g, []RequestToken{"1", "2", "3", "4", "5", "6"})}
}

func (g *RequestGenerator) setWatches() (string, []RequestToken) {
	op, lists := "setWatches", 3
	if g.chance(0.5) {
		op, lists = "setWatches2", 5
	}
	args := []RequestToken{RequestToken("zxid-" + strconv.Itoa(g.rng.IntN(40)))}
	for range lists {
		var list strings.Builder
		list.WriteString("[")
		for range g.rng.IntN(3) {
			list.WriteString(g.treePath() + " ")
		}
		args = append(args, RequestToken(list.String()+"]"))
	}
	return op, args
}

// nonWriteRequest returns a request that does not change the tree.
func (g *RequestGenerator) nonWriteRequest() (string, []RequestToken) {
	switch op := pick(g, []string{"ping", "sync", "whoAmI", "reconfig"}); op {
	case "sync":
		path := g.path()
		if path == "null" {
			path = "/a" // avoid a sync of a null path, to which Troupe deliberately replies differently; a script covers it
		}
		return op, []RequestToken{path}
	case "reconfig":
		return op, []RequestToken{`"x"`, "null", "null", "-1L"}
	default:
		return op, nil
	}
}

// quota writes to the quota znodes. It never sets a quota on the root, which crashes ZooKeeper.
func (g *RequestGenerator) quota() (string, []RequestToken) {
	at := "/zookeeper/quota/" + pick(g, childNames)
	if g.chance(0.3) {
		at += "/" + pick(g, childNames)
	}
	limits := pick(g, []RequestToken{`"count=3,bytes=10"`, `""`, `"count=-1,bytes=-1=;byteHardLimit=200;countHardLimit=6"`,
		`"countHardLimit=4"`, `"byteHardLimit=50"`})
	switch g.rng.IntN(8) {
	case 0:
		return "delete", []RequestToken{RequestToken(at + pick(g, []string{"/zookeeper_limits", "/zookeeper_stats"})), "-1"}
	case 1, 2:
		return "create", []RequestToken{RequestToken(at), `""`, "open", "0"}
	case 3:
		return "create", []RequestToken{RequestToken(at + "/zookeeper_limits"), limits, "open", "0"}
	case 4:
		return "setData", []RequestToken{RequestToken(at + "/zookeeper_limits"), limits, "-1"}
	case 5:
		return "create", []RequestToken{RequestToken(at + "/zookeeper_stats"), `""`, "open", "0"}
	default:
		return "getData", []RequestToken{RequestToken(at + "/zookeeper_stats"), "no"}
	}
}
