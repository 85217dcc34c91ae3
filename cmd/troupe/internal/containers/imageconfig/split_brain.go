package imageconfig

import (
	"regexp"
	"slices"
	"strings"
)

// memberAddress matches a member of an ensemble, with its quorum and election ports. A client's connection string has
// only one port for each server.
var memberAddress = regexp.MustCompile(`[\w.\]-]+:\d{3,5}:\d{3,5}`)

// membersVariable matches the names of the variables in which ZooKeeper images take their members.
var membersVariable = regexp.MustCompile(`^(ZOO|ZOOKEEPER|ZK)_`)

// refuseSplitBrain refuses a standalone server whose variables describe an ensemble. Each container would be healthy, and
// serve a tree of its own.
func (s *Setup) refuseSplitBrain(v *variables, environment []string, refuse func(format string, args ...any)) {
	if s.Config.Ensemble() || s.Config.HasInvalidServers {
		return
	}
	var names, members []string
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		found := memberAddress.FindAllString(value, -1)
		if len(found) > 0 && membersVariable.MatchString(name) && !serviceVariablePattern.MatchString(pair) {
			names = append(names, name)
			members = append(members, found...)
		}
	}
	slices.Sort(members)
	if len(slices.Compact(members)) < 2 {
		return
	}
	const problem = "an ensemble is listed in %s, but this container would run as a standalone server, with a tree of its own: "
	switch {
	case s.keepsZooCfg:
		refuse(problem+"add the server.N lines to %s, or do without that file and set ZOO_SERVERS", strings.Join(names, ", "), s.ConfigPath)
	case v.text("ZOO_SERVERS") == "":
		refuse(problem+`set ZOO_SERVERS, as in "server.1=zoo1:2888:3888;2181 server.2=…", and ZOO_MY_ID`, strings.Join(names, ", "))
	}
}
