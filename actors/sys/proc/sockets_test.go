package proc

import (
	"maps"
	"strings"
	"testing"
)

func TestReadListeners_PassesHandshakesAndStopsAtTheFirstConnection(t *testing.T) {
	got := map[string]int{}
	readListeners(strings.NewReader(`  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:0885 00000000:0000 0A 00000000:00000000 00:00000000 00000000   100        0 11 1
   1: 0100007F:0885 0100007F:9C40 03 00000000:00000000 01:00000064 00000000   100        0 0 2
   2: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000   100        0 12 1
   3: 0100007F:0885 0100007F:9C41 01 00000000:00000000 00:00000000 00000000   100        0 13 1
   4: 0100007F:0001 00000000:0000 0A 00000000:00000000 00:00000000 00000000   100        0 14 1
`), got)
	if want := map[string]int{"socket:[11]": 2181, "socket:[12]": 8080}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
