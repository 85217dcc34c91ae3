package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"troupe/cmd/troupe/internal/data/backup"
)

// These are the chart's paths in a pod.
const (
	podConfig    = "/conf/zoo.cfg"
	volumeBackup = "/backups/zk"
)

// backupVolume is what one pod's backup volume offers for a restore.
type backupVolume struct {
	pod      string
	contents backup.Report
	// point is the result of a dry run of the restore from this volume. It has an Error if that has failed.
	point struct {
		Error     string      `json:"error"`
		Timeline  int         `json:"timeline"`
		Zxid      backup.Zxid `json:"zxid"`
		ClusterID string      `json:"cluster_id"`
		Digest    string      `json:"digest"` // "" from releases up to commit 9f810997
	}
}

// chooseVolume tries the restore from every pod's backup volume, and returns the most complete one. Each pod's backup
// runs and fails by itself, so any of them may be stale.
func (r *EnsembleRestore) chooseVolume(ctx context.Context) (*backupVolume, error) {
	fmt.Fprintln(r.Out, "Comparing the backup volumes.")
	pods := r.set.podNames()
	volumes, errs := make([]*backupVolume, len(pods)), make([]error, len(pods))
	var examining sync.WaitGroup
	for i, pod := range pods {
		volumes[i] = &backupVolume{pod: pod}
		examining.Go(func() { errs[i] = r.examine(ctx, volumes[i]) })
	}
	examining.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%w\nThe backup volumes cannot be compared. To use one of them anyway, pass --from-pod", err)
	}
	for _, v := range volumes {
		if v.point.Error != "" {
			fmt.Fprintf(r.Out, "  %s: unusable: %s\n", v.pod, strings.ReplaceAll(v.point.Error, "\n", "\n  "))
		} else {
			fmt.Fprintf(r.Out, "  %s: zxid %v, timeline %d\n", v.pod, v.point.Zxid, v.point.Timeline)
		}
	}
	return mostComplete(volumes, len(r.Point) > 0, r.Timeline)
}

// examine lists a volume before the dry run, so that a backup that is growing lists no more than the dry run finds.
func (r *EnsembleRestore) examine(ctx context.Context, v *backupVolume) error {
	if err := r.runInPod(ctx, v.pod, &v.contents, "backup", "list", volumeBackup); err != nil {
		return err
	}
	return r.runInPod(ctx, v.pod, &v.point, append([]string{"restore", podConfig, "--from=" + volumeBackup, "--dry-run"}, r.pointFlags()...)...)
}

// runInPod runs a troupe command with --json. If the command fails, its result says why, and runInPod returns nil.
func (r *EnsembleRestore) runInPod(ctx context.Context, pod string, result any, args ...string) error {
	var out bytes.Buffer
	_, err := r.stream(ctx, nil, &out, slices.Concat([]string{"exec", pod, "--container=" + r.container, "--", "troupe"}, args, []string{"--json"})...)
	if unparsed := json.Unmarshal(out.Bytes(), result); unparsed != nil {
		return errors.Join(err, fmt.Errorf("%s has not reported on its backup volume: %w", pod, unparsed))
	}
	return nil
}

// mostComplete returns the volume to restore from. isFixed says that the user has named a time or a zxid, and timeline
// is the one that they have named.
func mostComplete(volumes []*backupVolume, isFixed bool, timeline backup.TimelineFlag) (*backupVolume, error) {
	numbered := timeline > 0 // a number may stand for another history on each volume
	var best *backupVolume
	for _, v := range volumes {
		if timeline == 0 && len(v.contents.Timelines) > 1 { // a stale volume with one timeline must not answer this question
			return nil, fmt.Errorf("the volume of %s has several timelines, and nothing is staged. Choose one with --timeline", v.pod)
		}
		isBetter := best == nil || v.point.Zxid > best.point.Zxid
		if v.point.Error == "" && isBetter {
			best = v
		}
	}
	if best == nil {
		return nil, errors.New("no pod's backup volume can be restored to that point, and nothing is staged. If the volumes ask for --timeline, pass it to this command")
	}
	for _, v := range volumes {
		usable := v.point.Error == ""
		otherEnsemble := usable && v.point.ClusterID != best.point.ClusterID
		var conflict string
		switch {
		case !usable && !isFixed && v.hasLaterThan(best):
			conflict = fmt.Sprintf("the volume of %s has later writes than that of %s, but its restore fails", v.pod, best.pod)
		case !usable && !numbered && len(v.contents.Timelines) > 1 && !best.listsAllOf(v):
			conflict = fmt.Sprintf("the volume of %s has a timeline that the volume of %s lacks, but its restore fails", v.pod, best.pod)
		case otherEnsemble && (isFixed || numbered || !best.lists(v.point.ClusterID)):
			conflict = fmt.Sprintf("the volumes of %s and %s have the backups of different ensembles", v.pod, best.pod)
		case usable && isFixed && v.point.Zxid != best.point.Zxid:
			conflict = fmt.Sprintf("the volumes of %s and %s have different states at that time", v.pod, best.pod)
		default:
			continue
		}
		return nil, fmt.Errorf("%s. Choose a volume with --from-pod", conflict)
	}
	// Every backup commits a transaction, so current volumes take turns at being ahead. Among those with the same znodes,
	// take the first, so that a restore uses the volume that its validation has shown.
	return volumes[slices.IndexFunc(volumes, best.hasSameZnodes)], nil
}

func (v *backupVolume) hasSameZnodes(other *backupVolume) bool {
	sameDigest := v.point.Digest != "" && v.point.Digest == other.point.Digest
	return v == other || sameDigest && v.point.ClusterID == other.point.ClusterID
}

// hasLaterThan reports whether v lists a state after the other volume's restore point.
func (v *backupVolume) hasLaterThan(other *backupVolume) bool {
	return slices.ContainsFunc(v.contents.RestorableRanges, func(r backup.ZxidRange) bool { return r.To.Zxid > other.point.Zxid })
}

func (v *backupVolume) listsAllOf(other *backupVolume) bool {
	return !slices.ContainsFunc(other.contents.Timelines, func(l backup.TimelineSummary) bool { return !v.lists(l.ClusterID) })
}

// lists reports whether the volume has a timeline of an ensemble, and so has seen what came after it.
func (v *backupVolume) lists(clusterID string) bool {
	return clusterID == "" || slices.ContainsFunc(v.contents.Timelines, func(l backup.TimelineSummary) bool { return l.ClusterID == clusterID })
}
