package livetree

import (
	"fmt"
	"testing"
	"time"

	"troupe/wire"
)

// transaction changes count znodes of 100 bytes, from a number on.
func transaction(zxid wire.Zxid, first, count int) (changes []change) {
	for i := range count {
		changes = append(changes, change{path: fmt.Sprint("/t/", first+i), dataBytes: 100, zxid: zxid})
	}
	return changes
}

func TestDeployment_WaitsOnlyWhileAnotherPartMayFollow(t *testing.T) {
	var singleWrites []change
	for i := range 1000 {
		singleWrites = append(singleWrites, transaction(wire.Zxid(i), i, 1)...)
	}
	var endless [][]change
	for i := range 61 {
		endless = append(endless, transaction(wire.Zxid(i), 500*i, 500))
	}
	for name, c := range map[string]struct {
		eachSecond [][]change
		wait       time.Duration // after the last
	}{
		"a small deployment":      {eachSecond: [][]change{transaction(1, 0, 20)}, wait: 0},
		"many single writes":      {eachSecond: [][]change{singleWrites}, wait: 0},
		"a full request":          {eachSecond: [][]change{transaction(1, 0, 500)}, wait: time.Second},
		"many full requests":      {eachSecond: endless[:10], wait: 3 * time.Second},
		"a heartbeat in between":  {eachSecond: [][]change{endless[0], endless[1], transaction(9, 0, 1)}, wait: time.Second},
		"the same znodes again":   {eachSecond: [][]change{endless[0], endless[1], transaction(9, 0, 500)}, wait: 0},
		"full requests, for ever": {eachSecond: endless, wait: 0},
	} {
		var d deployment
		now := time.Now()
		for _, changes := range c.eachSecond {
			now = now.Add(time.Second)
			d.add(changes, now)
		}
		if got := d.due.Sub(now); got != c.wait {
			t.Errorf("%s: waits for %v, want %v", name, got, c.wait)
		}
	}
}
