package responder

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// KeeperInfo is what the server shows ClickHouse in the virtual znodes under /keeper.
type KeeperInfo struct {
	Features         wire.Features // the feature flags that may be announced
	MaxRequestSize   int           // size of the largest request in bytes
	AvailabilityZone string        // the availability zone; "" if it is not known
	// StandaloneServerLine is the server.N line that /keeper/config shows on a standalone server; "" in an ensemble.
	StandaloneServerLine string
}

// SetKeeperInfo sets the content of the virtual znodes under /keeper, which ClickHouse reads. Call it before any other
// method.
func (c *Responder) SetKeeperInfo(k KeeperInfo) {
	c.view.keeper = k
	c.notifier.announcedFeatures = c.view.features()
}

// features returns the ClickHouse Keeper feature flags that this server currently announces. It announces none
// while it follows an Apache ZooKeeper leader.
func (vw *clientView) features() wire.Features {
	all := vw.keeper.Features
	if vw.flags&schema.FlagFromZooKeeper != 0 {
		return 0
	}
	if vw.flags&schema.FlagExtendedTypes == 0 {
		all &^= wire.FeatureCreateTTL
	}
	return all
}

// virtualData returns the content of one of ClickHouse Keeper's virtual znodes under /keeper, and reports whether it
// exists.
func (vw *clientView) virtualData(path string) (data string, there bool) {
	all := vw.features()
	switch path {
	case znode.KeeperFeatureFlagsPath:
		data = string(all.Bytes())
	case znode.APIVersionPath:
		data = strconv.Itoa(all.APIVersion())
	case znode.MaxRequestSizePath:
		return strconv.Itoa(vw.keeper.MaxRequestSize), all&wire.FeatureMaxRequestSize != 0
	case znode.KeeperConfigPath:
		data = vw.members()
	case znode.KeeperAvailabilityZonePath:
		data = vw.keeper.AvailabilityZone
	}
	return data, all != 0 && data != ""
}

// members returns the membership in ClickHouse Keeper's format: one line per server, with its quorum address, role and
// priority.
func (vw *clientView) members() string {
	list := cmp.Or(vw.config, vw.keeper.StandaloneServerLine)
	if z, _ := vw.tree.Lookup(znode.ConfigPath); z != nil && vw.keeper.StandaloneServerLine == "" && !vw.showsStaticConfig(znode.ConfigPath, z) {
		list = string(z.Data)
	}
	var lines []string
	for line := range strings.Lines(list) {
		server, address, _ := strings.Cut(strings.TrimSpace(line), "=")
		if !strings.HasPrefix(server, "server.") {
			continue
		}
		address, _, _ = strings.Cut(address, ";") // strip the client address
		address, _, _ = strings.Cut(address, "|") // strip the server's alternative addresses
		role := "participant"
		if before, observes := strings.CutSuffix(address, ":observer"); observes {
			address, role = before, "learner"
		}
		address = strings.TrimSuffix(address, ":participant")
		if last := strings.LastIndexByte(address, ':'); strings.Count(address, ":") > 1 && last > strings.LastIndexByte(address, ']')+1 {
			address = address[:last] // strip the election port
		}
		lines = append(lines, server+"="+address+";"+role+";1")
	}
	return strings.Join(lines, "\n")
}

// lookup returns a znode as clients see it, including the virtual znodes under /keeper, or nil if it does not exist.
func (vw *clientView) lookup(path string) *schema.Znode {
	if !znode.IsKeeperVirtualPath(path) {
		z, _ := vw.tree.Lookup(path)
		return z
	}
	data, there := vw.virtualData(path)
	if !there {
		return nil
	}
	return &schema.Znode{Data: []byte(data), ACL: &wire.ReadACL, Ctime: vw.servingSince, Mtime: vw.servingSince}
}

// children lists a znode's children as clients see them.
func (vw *clientView) children(path string) (names []string, bytes int) {
	if znode.IsKeeperVirtualPath(path) {
		return nil, 0
	}
	names, bytes = vw.tree.Children(path)
	if _, covered := vw.tree.CountHiddenByVirtualPaths(path); covered > 0 {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return znode.IsKeeperVirtualPath(path + "/" + name) })
		bytes = 0
		for _, name := range names {
			bytes += len(name)
		}
	}
	return names, bytes
}
