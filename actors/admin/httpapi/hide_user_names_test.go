package httpapi

import "testing"

func TestHideUserNames(t *testing.T) {
	for config, want := range map[string]string{
		"tickTime=2000\nfairness.limit.sasl\\:reports=5\n":         "tickTime=2000\nfairness.limit.<hidden>=<hidden>\n",
		"# fairness.weight.alice 3\n":                              "# fairness.weight.<hidden>=<hidden>\n",
		"zookeeper.fairness.weight.ali\\\n  ce=3\nclientPort=2181": "zookeeper.fairness.weight.<hidden>=<hidden>\nclientPort=2181",
		"fairness.limit.10.0.0.0/8=5\nfairness.limit=9\n":          "fairness.limit.10.0.0.0/8=5\nfairness.limit=9\n",
		"superUser.1=root\n":                                       "superUser=<hidden>\n",
	} {
		if got := hideUserNames(config); got != want {
			t.Errorf("hideUserNames(%q) = %q, want %q", config, got, want)
		}
	}
}
