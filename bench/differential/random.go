package differential

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strconv"

	"troupe/wire"
)

// Generator produces random steps over a few connections and a small tree, so that they often conflict. It avoids what
// is nondeterministic in ZooKeeper: requests that are answered out of order (auth) are sent alone, and a request whose
// ACL check races with a setACL is not in the same burst.
type Generator struct {
	rng      *rand.Rand
	conns    []string
	ensemble bool            // generate steps for an ensemble, not for a standalone server
	burst    int             // maximum number of requests that are pipelined in one write
	open     map[string]bool // connections that are open
	known    map[string]bool // connections whose session can be resumed
}

// super is the superuser's connection. It keeps the tree from filling up with znodes that nobody else can delete.
const super = "super"

// SuperUserConfig is the zoo.cfg line that makes the random test's privileged connection the superuser.
const SuperUserConfig = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="

// NewGenerator returns a generator of random requests, which pipelines at most the given number of requests. If the
// flag is true, the requests are meant for an ensemble, otherwise for a standalone server.
func NewGenerator(seed uint64, burst int, many bool) *Generator {
	return &Generator{rng: rand.New(rand.NewPCG(seed, 0)), conns: []string{super, "a", "b", "c"}, ensemble: many,
		burst: burst, open: make(map[string]bool), known: make(map[string]bool)}
}

// Next returns the next random script step, and the number of requests in it.
func (g *Generator) Next() (*Step, int) {
	name := pick(g, g.conns)
	if !g.open[name] {
		g.open[name] = true
		return g.connect(name), 1
	}
	if g.chance(0.02) {
		return g.connectionStep(name), 1
	}
	if name == super && !g.known[super] {
		g.known[super] = true
		return ask(name, "auth", "0", `"digest"`, `"super:secret"`), 1
	}
	step := &Step{ConnName: name, Verb: "burst"}
	for n := 1 + g.rng.IntN(g.burst); len(step.Burst) < n; {
		one := g.request(name)
		step.Burst = append(step.Burst, *one)
		if one.Op == "setACL" {
			break
		}
	}
	if len(step.Burst) == 1 {
		return &step.Burst[0], 1
	}
	return step, len(step.Burst)
}

// connect opens a session, or resumes the connection's previous session. In an ensemble it picks any server, but mostly
// the same follower.
func (g *Generator) connect(name string) *Step {
	step := verb(name, "connect", "timeout=600000")
	if name != super && g.known[name] && g.chance(0.5) {
		step.Args = append(step.Args, Token("session="+name), Token("password="+name))
	} else {
		g.known[name] = name != super
	}
	if g.ensemble && g.chance(0.4) {
		step.Args = append(step.Args, Token("on="+pick(g, []string{other, leader})))
	}
	return step
}

// connectionStep returns a step that changes the state of a connection, and so is sent alone.
func (g *Generator) connectionStep(name string) *Step {
	if name == super {
		return ask(name, "ping")
	}
	switch g.rng.IntN(5) {
	case 0:
		g.open[name], g.known[name] = false, false
		return ask(name, "closeSession")
	case 1:
		g.open[name] = false
		return verb(name, "drop")
	case 2:
		g.open[name] = false
		return pick(g, []*Step{ask(name, "op:500", "/"), ask(name, "check", "/", "-1"), ask(name, "deleteContainer", "/a")})
	}
	return ask(name, "auth", "0", `"digest"`, Token(pick(g, []string{`"joe:pw"`, `"amy:pw"`})))
}

func verb(conn, verb string, args ...Token) *Step {
	return &Step{ConnName: conn, Verb: verb, Args: args}
}

func ask(conn, op string, args ...Token) *Step {
	return &Step{ConnName: conn, Verb: "request", Op: op, Args: args}
}

func (g *Generator) chance(p float64) bool { return g.rng.Float64() < p }

func pick[T any](g *Generator, list []T) T { return list[g.rng.IntN(len(list))] }

// choices lists the generators of pipelined requests, with their relative frequencies.
var choices = []struct {
	weight int
	make   func(g *Generator) (op string, args []Token)
}{
	{120, (*Generator).create},
	{130, (*Generator).delete},
	{80, (*Generator).setData},
	{15, (*Generator).setACL},
	{60, (*Generator).multi},
	{120, (*Generator).read},
	{40, (*Generator).watch},
	{15, (*Generator).setWatches},
	{20, (*Generator).other},
	{10, (*Generator).multiRead},
	{10, (*Generator).quota},
}

var weights = func() (sum int) {
	for _, c := range choices {
		sum += c.weight
	}
	return sum
}()

func (g *Generator) request(conn string) *Step {
	n := g.rng.IntN(weights)
	for _, c := range choices {
		if n -= c.weight; n >= 0 {
			continue
		}
		op, args := c.make(g)
		if g.chance(0.02) && !(g.ensemble && neverAnswered(op)) {
			args = g.corrupt(args)
		}
		return ask(conn, op, args...)
	}
	panic("weights do not add up")
}

// neverAnswered reports whether an Apache ZooKeeper ensemble never replies to this operation if its body is malformed.
func neverAnswered(name string) bool {
	op, _ := parseOp(name)
	return op.IsWrite() && op != wire.OpMulti
}

// corrupt truncates a body, or appends to it.
func (g *Generator) corrupt(args []Token) []Token {
	whole, err := body(args, 1)
	if err != nil || len(whole) == 0 {
		return args
	}
	if g.chance(0.2) {
		return append(args, "x'00ff00'")
	}
	cut := whole[:g.rng.IntN(len(whole))]
	return []Token{Token("x'" + hex.EncodeToString(cut) + "'")}
}

var (
	names3   = []string{"a", "b", "c"}
	badPaths = []Token{`""`, `"a"`, "/a/", "/a//b", "//", "/a/.", "/a/../b", `"/a\x00"`, `"/\u0001"`, `"/a/\xff"`,
		"null", "/zookeeper/none/x"}
)

// path returns a path: mostly in the small tree, sometimes a system path or an invalid one.
func (g *Generator) path() Token {
	switch p := g.rng.Float64(); {
	case p < 0.01:
		return pick(g, badPaths)
	case p < 0.03:
		return g.system()
	case p < 0.05:
		return "/"
	}
	return Token(g.treePath())
}

// system returns a znode that always exists. In an ensemble, the config znode's timestamps differ between servers.
func (g *Generator) system() Token {
	paths := []Token{"/zookeeper", "/zookeeper/quota", "/zookeeper/quota/a", "/zookeeper/config"}
	if g.ensemble {
		paths = paths[:3]
	}
	return pick(g, paths)
}

func (g *Generator) treePath() string {
	path := ""
	for range 1 + g.rng.IntN(3) {
		path += "/" + pick(g, names3)
	}
	if g.chance(0.1) {
		path += fmt.Sprintf("/s%010d", g.rng.IntN(12))
	}
	return path
}

func (g *Generator) data() Token {
	return pick(g, []Token{"null", `""`, `"1"`, `"22"`, `"a little longer"`, "fill(100)"})
}

const (
	joe = "digest:joe:VAXy9ajBTglP5dEFbkRFkF33wJ4="
	amy = "digest:amy:ytedbzoRRPHPjfCmtagR0pUO0cI="
)

func (g *Generator) acl() Token {
	if g.chance(0.75) {
		return "open"
	}
	perms := strconv.Itoa(g.rng.IntN(32))
	return pick(g, []Token{"read", "null", "[]", `acl(31:auth:"")`, Token("acl(" + perms + ":world:anyone)"),
		Token("acl(" + perms + `:auth:"" 25:world:anyone)`), "acl(1:world:anyone 31:" + joe + ")",
		Token("acl(31:" + amy + " 31:" + joe + " " + perms + ":ip:127.0.0.1)"), "acl(31:ip:127.0.0.0/8)",
		"acl(31:ip:10.0.0.1)", "acl(31:nope:x)", "acl(31:world:someone)", "acl(31:world:anyone 31:world:anyone)"})
}

func (g *Generator) version() Token {
	if g.chance(0.8) {
		return "-1"
	}
	return Token(strconv.Itoa(g.rng.IntN(4)))
}

// create returns a random create, create2, createContainer or createTTL request, with a random mode.
func (g *Generator) create() (string, []Token) {
	path := g.path()
	flags := pick(g, []Token{"0", "0", "0", "0", "1", "1", "2", "3", "4"})
	if g.chance(0.02) {
		flags = pick(g, []Token{"5", "6", "7", "-1"})
	}
	if flags == "2" || flags == "3" {
		path = Token(g.treePath() + pick(g, []string{"/", "/s"}))
	}
	op := pick(g, []string{"create", "create", "create", "create2", "create2", "createContainer", "createTTL"})
	args := []Token{path, g.data(), g.acl(), flags}
	switch op {
	case "createContainer":
		// Avoid the ephemeral flag here: ZooKeeper would treat the container as ephemeral until the create is applied.
		args[3] = pick(g, []Token{"0", "2", "4", "4", "5"})
	case "createTTL":
		if g.chance(0.8) {
			args[3] = pick(g, []Token{"5", "6"})
		}
		args = append(args, pick(g, []Token{"1000000000L", "1099511627775L", "1099511627776L", "0L"}))
	}
	return op, args
}

// delete returns a random delete request. It prefers leaf znodes, since otherwise the tree would only grow.
func (g *Generator) delete() (string, []Token) {
	path := g.path()
	if g.chance(0.6) {
		path = Token("/" + pick(g, names3) + "/" + pick(g, names3) + "/" + pick(g, names3))
	}
	return "delete", []Token{path, g.version()}
}

func (g *Generator) setData() (string, []Token) {
	return "setData", []Token{g.path(), g.data(), g.version()}
}

func (g *Generator) setACL() (string, []Token) {
	return "setACL", []Token{g.path(), g.acl(), g.version()}
}

// multi returns a random multi. For ensembles it avoids null ACLs, which a ZooKeeper ensemble never answers.
func (g *Generator) multi() (string, []Token) {
	var args []Token
	for range g.rng.IntN(5) {
		args = append(args, g.member())
	}
	return "multi", append(args, "end")
}

func (g *Generator) member() Token {
	makers := []func(*Generator) (string, []Token){(*Generator).create, (*Generator).create, (*Generator).delete,
		(*Generator).delete, (*Generator).setData, (*Generator).setData, (*Generator).check}
	op, args := pick(g, makers)(g)
	if g.ensemble && len(args) > 3 && args[2] == "null" {
		args[2] = "[]"
	}
	if g.chance(0.01) {
		op, args = "getData", []Token{"/a", "no"}
	}
	return braces(op, args)
}

func (g *Generator) check() (string, []Token) { return "check", []Token{g.path(), g.version()} }

func braces(op string, args []Token) Token {
	s := "{" + op
	for _, arg := range args {
		s += " " + string(arg)
	}
	return Token(s + "}")
}

func (g *Generator) multiRead() (string, []Token) {
	var args []Token
	for range g.rng.IntN(5) {
		args = append(args, braces(pick(g, []string{"getData", "getChildren"}), []Token{Token(g.treePath()), g.bool()}))
	}
	return "multiRead", append(args, "end")
}

func (g *Generator) bool() Token {
	if g.chance(0.3) {
		return "yes"
	}
	return "no"
}

func (g *Generator) read() (string, []Token) {
	switch op := pick(g, []string{"exists", "getData", "getChildren", "getChildren2", "getACL",
		"getAllChildrenNumber", "getEphemerals"}); op {
	case "getACL", "getAllChildrenNumber", "getEphemerals":
		return op, []Token{g.path()}
	default:
		return op, []Token{g.path(), g.bool()}
	}
}

func (g *Generator) watch() (string, []Token) {
	path := Token(g.treePath())
	if g.chance(0.1) {
		path = "/"
	}
	if g.chance(0.4) {
		return "addWatch", []Token{path, pick(g, []Token{"0", "1", "1", "2"})}
	}
	return pick(g, []string{"checkWatches", "removeWatches"}), []Token{path, pick(g, []Token{"1", "2", "3", "4", "5", "6"})}
}

func (g *Generator) setWatches() (string, []Token) {
	op, lists := "setWatches", 3
	if g.chance(0.5) {
		op, lists = "setWatches2", 5
	}
	args := []Token{Token("zxid-" + strconv.Itoa(g.rng.IntN(40)))}
	for range lists {
		list := "["
		for range g.rng.IntN(3) {
			list += g.treePath() + " "
		}
		args = append(args, Token(list+"]"))
	}
	return op, args
}

// other returns a request that does not change the tree.
func (g *Generator) other() (string, []Token) {
	switch op := pick(g, []string{"ping", "sync", "whoAmI", "reconfig"}); op {
	case "sync":
		path := g.path()
		if path == "null" {
			path = "/a" // avoid a sync of a null path, to which Troupe deliberately replies differently; a script covers it
		}
		return op, []Token{path}
	case "reconfig":
		return op, []Token{`"x"`, "null", "null", "-1L"}
	default:
		return op, nil
	}
}

// quota writes to the quota znodes. It never sets a quota on the root, which crashes ZooKeeper.
func (g *Generator) quota() (string, []Token) {
	at := "/zookeeper/quota/" + pick(g, names3)
	if g.chance(0.3) {
		at += "/" + pick(g, names3)
	}
	limits := pick(g, []Token{`"count=3,bytes=10"`, `""`, `"count=-1,bytes=-1=;byteHardLimit=200;countHardLimit=6"`,
		`"countHardLimit=4"`, `"byteHardLimit=50"`})
	switch g.rng.IntN(8) {
	case 0:
		return "delete", []Token{Token(at + pick(g, []string{"/zookeeper_limits", "/zookeeper_stats"})), "-1"}
	case 1, 2:
		return "create", []Token{Token(at), `""`, "open", "0"}
	case 3:
		return "create", []Token{Token(at + "/zookeeper_limits"), limits, "open", "0"}
	case 4:
		return "setData", []Token{Token(at + "/zookeeper_limits"), limits, "-1"}
	case 5:
		return "create", []Token{Token(at + "/zookeeper_stats"), `""`, "open", "0"}
	default:
		return "getData", []Token{Token(at + "/zookeeper_stats"), "no"}
	}
}
