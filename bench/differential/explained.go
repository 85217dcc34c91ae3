package differential

import (
	"regexp"
	"strings"
)

// Explanation describes an intended difference from Apache ZooKeeper. It applies if all three patterns match; replies
// are matched as one text, with lines joined by newlines.
type Explanation struct {
	Name   string // the difference's heading in the manual's page on differences
	Step   *regexp.Regexp
	Apache *regexp.Regexp
	Troupe *regexp.Regexp
}

// IntendedDifferences lists every intended difference. A run of all scripts must encounter each.
var IntendedDifferences = []Explanation{
	{
		Name:   "A wrong session password does not disconnect the session's owner",
		Step:   regexp.MustCompile(`connect session=l password="0123456789abcdef"`),
		Apache: regexp.MustCompile(`(?s)^\w+ connected .* session=none .*\n\w+ closed\nl closed$`),
		Troupe: regexp.MustCompile(`^\w+ connected .* session=none .*\n\w+ closed$`),
	},
	{
		Name:   "A session expires if the ensemble has lost all data",
		Step:   regexp.MustCompile(`^x connect session=12345 zxid=zxid\+1$`),
		Apache: regexp.MustCompile(`^x closed$`),
		Troupe: regexp.MustCompile(`^x connected .* session=none .*\nx closed$`),
	},
	{
		Name:   "TTL znodes are enabled by default",
		Step:   regexp.MustCompile(`^a createTTL /ttl `),
		Apache: regexp.MustCompile(`^a createTTL -6 @\d+$`),
		Troupe: regexp.MustCompile(`^a createTTL ok @\d+ `),
	},
	{
		Name:   "A null path or a write in a multiRead",
		Step:   regexp.MustCompile(`^a multiRead .*\{(\w+ null|(create|check) /)`),
		Apache: regexp.MustCompile(`^a multiRead -5 @\d+ \[`),
		Troupe: regexp.MustCompile(`^a multiRead -5 @\d+$`),
	},
	{
		Name:   "The path in a sync reply is valid UTF-8",
		Step:   regexp.MustCompile(`^a sync (null|"/f/\\U0001f600")$`),
		Apache: regexp.MustCompile(`^a sync ok @\d+ bytes (ffffffff|000000092f662feda0bdedb880)$`),
		Troupe: regexp.MustCompile(`^a sync ok @\d+ (""|"/f/😀")$`),
	},
	{
		Name:   "Null lists and paths in setWatches count as empty",
		Step:   regexp.MustCompile(`^d setWatches2? .*null`),
		Apache: regexp.MustCompile(`d setWatches2? -5 @\d+$`),
		Troupe: regexp.MustCompile(`d setWatches2? ok @\d+$`),
	},
	{
		Name:   "A write on an abandoned connection consumes no zxid",
		Step:   regexp.MustCompile(`^(a setData /n "stale"|b create /stale) `),
		Apache: regexp.MustCompile(`^[ab] closed\n[bc] ping ok @\d+$`),
		Troupe: regexp.MustCompile(`^[ab] closed$`),
	},
	{
		Name:   "SASL authentication fails if SASL is not configured",
		Step:   regexp.MustCompile(`^a sasl "`),
		Apache: regexp.MustCompile(`^a sasl ok 0 bytes ffffffff$`),
		Troupe: regexp.MustCompile(`^a sasl -115 0 bytes ffffffff$`),
	},
	{
		Name:   "A reconfiguration consumes two zxids",
		Step:   regexp.MustCompile(`^[as] reconfig `),
		Apache: regexp.MustCompile(`^[as] reconfig ok @\d+ "server`),
		Troupe: regexp.MustCompile(`^[as] reconfig ok @\d+ "server`),
	},
	{
		Name:   "The content of /zookeeper/config is generated on each read",
		Step:   regexp.MustCompile(`/zookeeper/config`),
		Apache: regexp.MustCompile(`^\w+ \w+ (ok|-103) ?@\d+.*( v=(-1|0|1) |\[-103\])`),
		Troupe: regexp.MustCompile(`^\w+ \w+ (ok @\d+.*( v=[01] |\[check\])|-103 @)`),
	},
	{
		Name:   "The content of /zookeeper/config does not count toward quotas",
		Step:   regexp.MustCompile(`^a getData /zookeeper/quota/(zookeeper/)?zookeeper_stats `),
		Apache: regexp.MustCompile(`^a getData ok @\d+ "count=\d+,bytes=\d+"`),
		Troupe: regexp.MustCompile(`^a getData ok @\d+ "count=\d+,bytes=\d+"`),
	},
}

// explain returns the explanation of a difference, nil if there is none.
func explain(step string, apache, troupe []string) *Explanation {
	a, t := strings.Join(apache, "\n"), strings.Join(troupe, "\n")
	for i := range IntendedDifferences {
		e := &IntendedDifferences[i]
		if e.Step.MatchString(step) && e.Apache.MatchString(a) && e.Troupe.MatchString(t) {
			return e
		}
	}
	return nil
}
