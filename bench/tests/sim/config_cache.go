package sim

import (
	"troupe/actors/data/tree/znode"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// parsedConfig caches the parsed forms of a membership configuration. It is shared, and must not be modified. Every
// tick and probe needs one of these forms, and parsing each time would dominate the cost of a run.
type parsedConfig struct {
	list      membership.Membership
	text      string // the membership in the format of /zookeeper/config
	quorum    quorum.Config
	addresses []string // quorum addresses, in the order of list.Servers
}

// parseConfig parses a configuration in the format of /zookeeper/config.
func (w *world) parseConfig(text string) *parsedConfig {
	if c := w.configs[text]; c != nil {
		return c
	}
	list, err := membership.Parse(text)
	if err != nil {
		w.fail(NoPanicOrDecodeError, "cannot parse the configuration %q: %v", text, err)
	}
	c := &parsedConfig{list: list, text: list.String(), quorum: list.QuorumConfig()}
	for _, s := range list.Servers {
		c.addresses = append(c.addresses, s.FirstQuorumAddress())
	}
	w.configs[text] = c
	return c
}

func (w *world) parse(text string) membership.Membership { return w.parseConfig(text).list }

// treeConfig caches the membership in a tree, which can change only with the applied zxid.
type treeConfig struct {
	tree    *znode.Tree
	applied wire.Zxid
	text    string
	version wire.Zxid
}

// treeMembership returns the membership in the server's tree, or "" if it has never been reconfigured.
func (n *node) treeMembership() (text string, version wire.Zxid) {
	c := &n.treeConfig
	if c.tree != n.tree || c.applied != n.tree.AppliedZxid() {
		c.tree, c.applied = n.tree, n.tree.AppliedZxid()
		c.text, c.version = n.tree.Membership()
	}
	return c.text, c.version
}

// loggedView caches the view that follows from a membership in the tree.
type loggedView struct {
	membership.View
	text string
}

// activeView returns the server's view with the membership in its tree, as a real server has it after ApplyMembership.
func (n *node) activeView() *membership.View {
	text, version := n.treeMembership()
	if text == "" {
		return &n.view
	}
	if c := &n.loggedView; c.Version != version || c.text != text {
		facts := n.view.Facts
		facts.Logged = n.w.parse(text)
		facts.Version = version
		*c = loggedView{membership.NewView(facts, n.view.Quorum, nil, n.view), text}
	}
	return &n.loggedView.View
}

// config returns the cached forms of the membership in effect.
func (n *node) config() (*parsedConfig, wire.Zxid) {
	v := n.activeView()
	if len(v.Servers) == 0 {
		return n.w.parseConfig(""), v.Version
	}
	if n.configKey != &v.Servers[0] { // a view is immutable, so the same array has the same servers
		n.configKey = &v.Servers[0]
		n.activeConfig = n.w.parseConfig(v.String())
	}
	return n.activeConfig, v.Version
}
