package config

import (
	"strings"
	"unicode"

	"troupe/actors/config/keeper"
	"troupe/wire"
)

// Keeper has the features and the zone that the server announces to ClickHouse, and the settings that only a ClickHouse
// Keeper configuration has.
type Keeper struct {
	Hidden wire.Features // ClickHouse Keeper feature flags that are not announced to clients
	Zone   string        // the availability zone; "" if it is not known
	// ReconfigNeedsACL enforces the ACL of /zookeeper/config for Keeper-style reconfig requests, too. ClickHouse Keeper
	// itself accepts them from any client.
	ReconfigNeedsACL bool

	keeper.Settings // settings from a Keeper configuration file; zero if the server was started from a zoo.cfg

	keeperKeyNames map[string]string // maps each zoo.cfg key to the Keeper key that it was translated from
}

func keeperKeys(c *Config) []Key {
	return []Key{
		supportedKey("keeper.features", "all",
			"the ClickHouse Keeper extensions that this server announces: all, none, or comma-separated names as in Keeper's feature_flags",
			keeperFeatures(&c.Keeper.Hidden)),
		supportedKey("keeper.availabilityZone", "",
			"this server's availability zone, which ClickHouse servers can use to prefer a server in their own zone", keeperZone(&c.Keeper.Zone)),
		supportedKey("keeper.reconfigNeedsACL", "false",
			"whether the Keeper-style requests `reconfig add` and `reconfig remove` need write permission on /zookeeper/config; "+
				"with false, any client may send them, as in ClickHouse Keeper. It applies only to a server started from a Keeper configuration file",
			boolRule(&c.Keeper.ReconfigNeedsACL)),
	}
}

func keeperFeatures(hidden *wire.Features) rule {
	return func(p *parser, e entry) {
		chosen := wire.Features(0)
		switch strings.ToLower(e.value) {
		case "all":
			chosen = wire.AllFeatures
		case "none":
		default:
			for name := range strings.SplitSeq(e.value, ",") {
				one := wire.Feature(strings.TrimSpace(name))
				if one&wire.AllFeatures == 0 {
					p.invalidValue(e, "want all, none, or a comma-separated list of: "+strings.Join(wire.AllFeatures.Names(), ", "))
					return
				}
				chosen |= one
			}
		}
		*hidden = wire.AllFeatures &^ chosen
	}
}

func keeperZone(zone *string) rule {
	return func(p *parser, e entry) {
		const longest = 200
		if len(e.value) > longest || strings.ContainsFunc(e.value, func(r rune) bool { return !unicode.IsPrint(r) }) {
			p.invalidValue(e, "want the name of a zone")
			return
		}
		*zone = e.value
	}
}
