package kube

import (
	"fmt"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/data/backup"
)

// volumeAt returns a volume that restores to a zxid, and has a timeline of each ensemble. The last one is restored.
func volumeAt(z backup.Zxid, clusterIDs ...string) *backupVolume {
	v := new(backupVolume)
	v.point.Zxid = z
	v.contents.RestorableRanges = []backup.ZxidRange{{To: backup.RestorePoint{Zxid: z}}}
	for _, id := range clusterIDs {
		v.point.ClusterID = id
		v.contents.Timelines = append(v.contents.Timelines, backup.TimelineSummary{ClusterID: id})
	}
	return v
}

func withDigest(v *backupVolume, digest string) *backupVolume {
	v.point.Digest = digest
	return v
}

func failingAt(z backup.Zxid) *backupVolume {
	v := volumeAt(z, "a")
	v.point.Error = "damaged"
	return v
}

func askingAt(z backup.Zxid, clusterIDs ...string) *backupVolume {
	v := volumeAt(z, clusterIDs...)
	v.point.Error = "choose one with --timeline"
	return v
}

func TestMostComplete_TakesTheLatestVolumeOrAsks(t *testing.T) {
	for name, c := range map[string]struct {
		volumes  []*backupVolume
		isFixed  bool
		timeline backup.TimelineFlag
		want     string
	}{
		"the first is stale":                    {volumes: []*backupVolume{volumeAt(20, "a"), volumeAt(126, "a"), volumeAt(125, "a")}, want: "zk-1"},
		"the stale one is damaged":              {volumes: []*backupVolume{failingAt(20), volumeAt(126, "a")}, want: "zk-1"},
		"the latest one is damaged":             {volumes: []*backupVolume{volumeAt(20, "a"), failingAt(126)}, want: "zk-1 has later writes"},
		"only the stale one has the given time": {volumes: []*backupVolume{failingAt(126), volumeAt(20, "a")}, isFixed: true, want: "zk-1"},
		"the first is stale since a restore":    {volumes: []*backupVolume{volumeAt(20, "a"), volumeAt(900, "a", "b")}, timeline: backup.LatestTimeline, want: "zk-1"},
		"unrelated ensembles":                   {volumes: []*backupVolume{volumeAt(20, "a"), volumeAt(900, "b")}, want: "different ensembles"},
		"one number for two timelines":          {volumes: []*backupVolume{volumeAt(20, "a"), volumeAt(900, "a", "b")}, timeline: 1, want: "different ensembles"},
		"two states at one time":                {volumes: []*backupVolume{volumeAt(20, "a"), volumeAt(21, "a")}, isFixed: true, want: "different states"},
		"two have the same znodes": {want: "zk-1",
			volumes: []*backupVolume{withDigest(volumeAt(20, "a"), "old"), withDigest(volumeAt(126, "a"), "new"), withDigest(volumeAt(128, "a"), "new")}},
		"a stale volume does not answer another's question": {volumes: []*backupVolume{volumeAt(20, "a"), askingAt(900, "a", "b")}, isFixed: true,
			want: "Choose one with --timeline"},
		"nor if both timelines have one cluster id": {volumes: []*backupVolume{volumeAt(20, "a"), askingAt(900, "a", "a")}, isFixed: true,
			want: "Choose one with --timeline"},
		"the latest timeline lacks the time": {volumes: []*backupVolume{volumeAt(20, "a"), askingAt(900, "a", "b")}, isFixed: true,
			timeline: backup.LatestTimeline, want: "but its restore fails"},
		"none is usable": {volumes: []*backupVolume{failingAt(20)}, want: "nothing is staged"},
	} {
		for i, v := range c.volumes {
			v.pod = fmt.Sprint("zk-", i)
		}
		best, err := mostComplete(c.volumes, c.isFixed, c.timeline)
		if err == nil && best.pod != c.want {
			t.Errorf("%s: got %s, want %s", name, best.pod, c.want)
		}
		if err != nil && (c.want == "zk-1" || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}
