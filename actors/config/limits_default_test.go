package config

import "testing"

// Tutorials print ensembles with only one of the two limits, or with none.
func TestLimits_DefaultInAnEnsemble(t *testing.T) {
	for lines, want := range map[string][2]int{"": {10, 5}, "initLimit=20\n": {20, 5}, "syncLimit=2\n": {10, 2}} {
		c := mustParse(t, "tickTime=2000\n"+lines+"server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n", 1)
		if got := [2]int{c.InitLimit, c.SyncLimit}; got != want {
			t.Errorf("%q: initLimit and syncLimit = %v, want %v", lines, got, want)
		}
	}
}
