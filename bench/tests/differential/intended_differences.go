package differential

import (
	"regexp"
	"strings"
)

// IntendedDifference describes a reply in which Troupe deliberately differs from Apache ZooKeeper. It applies if its
// patterns match the request, Apache's reply and Troupe's reply. A reply of several lines is matched as one text.
type IntendedDifference struct {
	Name          string // the difference's heading in the manual's page on differences
	StepPattern   *regexp.Regexp
	ApachePattern *regexp.Regexp
	TroupePattern *regexp.Regexp
}

// IntendedDifferences lists every deliberate difference from Apache ZooKeeper. Each must occur in at least one test
// script.
var IntendedDifferences = []IntendedDifference{
	{
		Name:          "A wrong session password does not disconnect the session's owner",
		StepPattern:   regexp.MustCompile(`connect session=l password="0123456789abcdef"`),
		ApachePattern: regexp.MustCompile(`(?s)^\w+ connected .* session=none .*\n\w+ closed\nl closed$`),
		TroupePattern: regexp.MustCompile(`^\w+ connected .* session=none .*\n\w+ closed$`),
	},
	{
		Name:          "TTL znodes are enabled by default",
		StepPattern:   regexp.MustCompile(`^a createTTL /ttl `),
		ApachePattern: regexp.MustCompile(`^a createTTL -6 @\d+$`),
		TroupePattern: regexp.MustCompile(`^a createTTL ok @\d+ `),
	},
	{
		Name:          "A null path or a write in a multiRead",
		StepPattern:   regexp.MustCompile(`^a multiRead .*\{(\w+ null|(create|check) /)`),
		ApachePattern: regexp.MustCompile(`^a multiRead -5 @\d+ \[`),
		TroupePattern: regexp.MustCompile(`^a multiRead -5 @\d+$`),
	},
	{
		Name:          "The path in a sync reply is valid UTF-8",
		StepPattern:   regexp.MustCompile(`^a sync (null|"/f/\\U0001f600")$`),
		ApachePattern: regexp.MustCompile(`^a sync ok @\d+ bytes (ffffffff|000000092f662feda0bdedb880)$`),
		TroupePattern: regexp.MustCompile(`^a sync ok @\d+ (""|"/f/😀")$`),
	},
	{
		Name:          "Null lists and paths in setWatches count as empty",
		StepPattern:   regexp.MustCompile(`^d setWatches2? .*null`),
		ApachePattern: regexp.MustCompile(`d setWatches2? -5 @\d+$`),
		TroupePattern: regexp.MustCompile(`d setWatches2? ok @\d+$`),
	},
	{
		Name:          "A write on an abandoned connection consumes no zxid",
		StepPattern:   regexp.MustCompile(`^(a setData /n "stale"|b create /stale) `),
		ApachePattern: regexp.MustCompile(`^[ab] closed\n[bc] ping ok @\d+$`),
		TroupePattern: regexp.MustCompile(`^[ab] closed$`),
	},
	{
		Name:          "Resuming a session with a longer timeout consumes a zxid",
		StepPattern:   regexp.MustCompile(`^longer connect session=longer `),
		ApachePattern: regexp.MustCompile(`^longer connected [^\n]* timeout=90000 [^\n]*$`),
		TroupePattern: regexp.MustCompile(`^longer connected [^\n]* timeout=90000 [^\n]*(\n\w+ ping ok @\d+)+$`),
	},
	{
		Name:          "SASL authentication fails if SASL is not configured",
		StepPattern:   regexp.MustCompile(`^a sasl "`),
		ApachePattern: regexp.MustCompile(`^a sasl ok 0 bytes ffffffff$`),
		TroupePattern: regexp.MustCompile(`^a sasl -115 0 bytes ffffffff$`),
	},
	{
		Name:          "A reconfiguration consumes two zxids",
		StepPattern:   regexp.MustCompile(`^[as] reconfig `),
		ApachePattern: regexp.MustCompile(`^[as] reconfig ok @\d+ "server`),
		TroupePattern: regexp.MustCompile(`^[as] reconfig ok @\d+ "server`),
	},
	{
		Name:          "The content of /zookeeper/config is generated on each read",
		StepPattern:   regexp.MustCompile(`/zookeeper/config`),
		ApachePattern: regexp.MustCompile(`^\w+ \w+ (ok|-103) ?@\d+.*( v=(-1|0|1) |\[-103\])`),
		TroupePattern: regexp.MustCompile(`^\w+ \w+ (ok @\d+.*( v=[01] |\[check\])|-103 @)`),
	},
	{
		Name:          "The content of /zookeeper/config does not count toward quotas",
		StepPattern:   regexp.MustCompile(`^a getData /zookeeper/quota/(zookeeper/)?zookeeper_stats `),
		ApachePattern: regexp.MustCompile(`^a getData ok @\d+ "count=\d+,bytes=\d+"`),
		TroupePattern: regexp.MustCompile(`^a getData ok @\d+ "count=\d+,bytes=\d+"`),
	},
}

// intendedDifferenceFor returns the intended difference that accounts for two differing replies, or nil if there is none.
func intendedDifferenceFor(step string, apache, troupe []string) *IntendedDifference {
	a, t := strings.Join(apache, "\n"), strings.Join(troupe, "\n")
	for i := range IntendedDifferences {
		e := &IntendedDifferences[i]
		if e.StepPattern.MatchString(step) && e.ApachePattern.MatchString(a) && e.TroupePattern.MatchString(t) {
			return e
		}
	}
	return nil
}
