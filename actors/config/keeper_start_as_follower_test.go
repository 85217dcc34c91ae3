package config

import (
	"strings"
	"testing"
)

func TestKeeperFile_StartAsFollowerOfOtherServersIsIgnored(t *testing.T) {
	for host, want := range map[string]bool{"k2": true, "k1": false} {
		own := "<hostname>" + host + "</hostname>"
		file := strings.Replace(keeperXML("", "", ""), own, own+"<start_as_follower>true</start_as_follower>", 1)
		if c, warned, refused := loadKeeperFiles(t, "keeper_config.xml", file); c.StartAsFollower != want || warned+refused != "" {
			t.Errorf("k2 with start_as_follower on %s: StartAsFollower = %t, want %t; %s%s", host, c.StartAsFollower, want, warned, refused)
		}
	}
}
