package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/data/backup"
)

// progressAnnotation is set on the StatefulSet once a restore is staged in all pods. It has the replica count and the
// restore's id, as in "3 0x10000002a-9f3c01be", so that an interrupted restore can be resumed.
const progressAnnotation = "troupe/restore-in-progress"

// EnsembleRestore restores all servers of a StatefulSet to one state, from outside the cluster:
//
//	stage   the first pod resolves the restore point, and every pod validates it. The servers keep serving
//	stop    scale to zero, so that no restored server meets one that is not
//	commit  set RestoreAnnotation, and scale up. Each pod replaces its data when it starts
//	verify  every pod is ready, and has recorded that it applied this restore
type EnsembleRestore struct {
	Kubectl
	StatefulSet string
	// From is an S3 URL or the path of an exported backup. By default it is the release's S3 URL, or else the backup
	// volume of FromPod, or else the most complete of the backup volumes.
	From, FromPod string
	SourceFlags   []string // the --s3-* flags
	Point         []string // --zxid or --time
	Timeline      backup.TimelineFlag
	Out           io.Writer

	set       *StatefulSet
	container string // in which restore.sh runs
	id        string
}

// Validate checks in one pod that the restore would succeed, and changes nothing in the ensemble.
func (r *EnsembleRestore) Validate(ctx context.Context) error {
	if err := r.openForNewRestore(ctx); err != nil {
		return err
	}
	first := r.set.podNames()[:1]
	if err := r.stage(ctx, first); err != nil {
		return err
	}
	return r.cancel(ctx, first)
}

// Run carries out the restore.
func (r *EnsembleRestore) Run(ctx context.Context) error {
	if err := r.openForNewRestore(ctx); err != nil {
		return err
	}
	if err := r.stage(ctx, r.set.podNames()); err != nil {
		return fmt.Errorf("%w\nThe ensemble is unchanged", err)
	}
	if err := r.annotate(ctx, fmt.Sprintf("%s=%d %s", progressAnnotation, r.set.Spec.Replicas, r.id)); err != nil {
		return err
	}
	return r.commit(ctx)
}

// Resume continues a restore that was interrupted after it was staged.
func (r *EnsembleRestore) Resume(ctx context.Context) error {
	if err := r.openInterruptedRestore(ctx); err != nil {
		return err
	}
	return r.commit(ctx)
}

// Abort gives up an interrupted restore. Servers that have not restored yet start with their existing data.
func (r *EnsembleRestore) Abort(ctx context.Context) error {
	if err := r.openInterruptedRestore(ctx); err != nil {
		return err
	}
	committed := r.committed()
	if err := r.annotate(ctx, RestoreAnnotation+"-"); err != nil {
		return err
	}
	if err := r.scale(ctx, r.set.Spec.Replicas); err != nil {
		return err
	}
	if err := r.annotate(ctx, progressAnnotation+"-"); err != nil {
		return err
	}
	if committed {
		fmt.Fprintln(r.Out, "The restore is given up. If a server has already restored, it does not join the others: run a new restore.")
	} else {
		fmt.Fprintln(r.Out, "The restore is given up, and the servers start with their existing data.")
	}
	return nil
}

func (r *EnsembleRestore) resource() string { return "statefulset/" + r.StatefulSet }

func (r *EnsembleRestore) committed() bool {
	return r.set.Metadata.Annotations[RestoreAnnotation] == r.id
}

func (r *EnsembleRestore) annotate(ctx context.Context, changes ...string) error {
	return r.run(ctx, append([]string{"annotate", "--overwrite", r.resource()}, changes...)...)
}

func (r *EnsembleRestore) scale(ctx context.Context, replicas int) error {
	return r.run(ctx, "scale", r.resource(), fmt.Sprint("--replicas=", replicas))
}

func (r *EnsembleRestore) script(pod string, args ...string) []string {
	return append([]string{"exec", "--stdin", pod, "--container=" + r.container, "--", "restore.sh"}, args...)
}

// open reads the StatefulSet. If a restore is in progress, it takes the id and the replica count from that restore.
func (r *EnsembleRestore) open(ctx context.Context) error {
	r.set = &StatefulSet{}
	if err := r.decode(ctx, r.set, "get", r.resource(), "--output=json"); err != nil {
		return err
	}
	if _, persistent := findClaim(r.set.Spec.VolumeClaimTemplates, "data"); !persistent {
		return fmt.Errorf("%s has no persistent volume for data, so it cannot be restored", r.resource())
	}
	r.container = "zookeeper"
	for _, c := range r.set.Spec.Template.Spec.Containers {
		if c.Name == "backup" {
			r.container = c.Name
			r.defaultToBackupOf(c.Args)
		}
	}
	if progress := r.set.Metadata.Annotations[progressAnnotation]; progress != "" {
		if _, err := fmt.Sscanf(progress, "%d %s", &r.set.Spec.Replicas, &r.id); err != nil {
			return fmt.Errorf("the StatefulSet's annotation %s is %q: %w", progressAnnotation, progress, err)
		}
	}
	return nil
}

func (r *EnsembleRestore) openForNewRestore(ctx context.Context) error {
	if err := r.open(ctx); err != nil {
		return err
	}
	if r.id != "" {
		return fmt.Errorf("restore %s is in progress: finish it with --resume, or give it up with --abort", r.id)
	}
	if r.set.Spec.Replicas == 0 {
		return errors.New("the StatefulSet has no pods: scale it up first. The pods must run, but need not be ready")
	}
	return nil
}

func (r *EnsembleRestore) openInterruptedRestore(ctx context.Context) error {
	if err := r.open(ctx); err != nil {
		return err
	}
	if r.id == "" {
		return errors.New("no restore is in progress")
	}
	return nil
}

// defaultToBackupOf takes the S3 location and flags from the arguments of the backup container.
func (r *EnsembleRestore) defaultToBackupOf(args []string) {
	for _, arg := range args {
		if strings.HasPrefix(arg, "--to=s3://") && r.From == "" && r.FromPod == "" {
			r.From = strings.TrimPrefix(arg, "--to=")
		} else if strings.HasPrefix(arg, "--s3-") {
			r.SourceFlags = append(r.SourceFlags, arg)
		}
	}
}

// pointFlags returns the flags with which the user has chosen the restore point.
func (r *EnsembleRestore) pointFlags() []string {
	return append(slices.Clip(r.Point), "--timeline="+r.Timeline.String())
}

// stage validates the restore in each pod. The first pod resolves the restore point, since a live backup keeps growing.
func (r *EnsembleRestore) stage(ctx context.Context, pods []string) error {
	source, archive := slices.Concat([]string{"stage", "--from=" + r.From}, r.SourceFlags), io.NewSectionReader(strings.NewReader(""), 0, 0)
	if !strings.HasPrefix(r.From, "s3://") {
		file, err := r.openArchive(ctx)
		if err != nil {
			return err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return err
		}
		source, archive = []string{"stage"}, io.NewSectionReader(file, 0, info.Size())
	}
	point := r.pointFlags()
	for i, pod := range pods {
		fmt.Fprintf(r.Out, "Validating the restore in %s.\n", pod)
		report, err := r.stream(ctx, io.NewSectionReader(archive, 0, archive.Size()), io.Discard, r.script(pod, slices.Concat(source, point)...)...)
		var status RestoreStatus
		if err == nil {
			err = r.decode(ctx, &status, r.script(pod, "status", "--json")...)
		}
		if err == nil && (status.Staged == nil || i > 0 && status.Staged.ID != r.id) {
			err = fmt.Errorf("%s has not staged the same restore as %s", pod, pods[0])
		}
		if err != nil {
			return errors.Join(err, r.cancel(ctx, pods[:i]))
		}
		if i == 0 {
			r.id, point = status.Staged.ID, status.Staged.Point
			fmt.Fprintln(r.Out, indent(report))
		}
	}
	return nil
}

// openArchive opens the exported backup, or exports a pod's backup volume to a file that vanishes when it is closed.
func (r *EnsembleRestore) openArchive(ctx context.Context) (*os.File, error) {
	if r.From != "" {
		return os.Open(r.From)
	}
	pod := r.FromPod
	if pod == "" {
		best, err := r.chooseVolume(ctx)
		if err != nil {
			return nil, err
		}
		pod = best.pod
		r.Timeline = backup.TimelineFlag(best.point.Timeline) // the volume may gain a timeline before it is exported
	}
	file, err := os.CreateTemp("", "troupe-backup-")
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(r.Out, "Copying the backup of %s.\n", pod)
	if err = os.Remove(file.Name()); err == nil {
		_, err = r.stream(ctx, nil, file, r.script(pod, "export")...)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func (r *EnsembleRestore) cancel(ctx context.Context, pods []string) (err error) {
	for _, pod := range pods {
		err = errors.Join(err, r.run(ctx, r.script(pod, "cancel")...))
	}
	return err
}

// commit restarts all servers with the staged restore. It can be repeated after an interruption at any step.
func (r *EnsembleRestore) commit(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w\nThe restore is unfinished. Continue it with --resume, or give it up with --abort", err)
		}
	}()
	if !r.committed() {
		fmt.Fprintln(r.Out, "Stopping all servers.")
		if err := r.stopAll(ctx); err != nil {
			return err
		}
		if err := r.annotate(ctx, RestoreAnnotation+"="+r.id); err != nil {
			return err
		}
	}
	fmt.Fprintln(r.Out, "Starting the servers with the restored data.")
	if err := r.scale(ctx, r.set.Spec.Replicas); err != nil {
		return err
	}
	if err := poll(ctx, func() (bool, error) { return r.allReady(ctx) }); err != nil {
		return fmt.Errorf("waiting for the pods: %w", err)
	}
	for _, pod := range r.set.podNames() {
		var status RestoreStatus
		if err := r.decode(ctx, &status, r.script(pod, "status", "--json")...); err != nil {
			return err
		} else if status.Applied != r.id {
			return fmt.Errorf("%s has started without applying restore %s", pod, r.id)
		}
	}
	if err := r.annotate(ctx, RestoreAnnotation+"-", progressAnnotation+"-"); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "All %d servers have applied restore %s, and are ready.\n", r.set.Spec.Replicas, r.id)
	return nil
}

func (r *EnsembleRestore) stopAll(ctx context.Context) error {
	if err := r.scale(ctx, 0); err != nil {
		return err
	}
	return poll(ctx, func() (bool, error) {
		pods, err := r.pods(ctx, r.set)
		if err != nil {
			return false, err
		}
		var live StatefulSet
		if err := r.decode(ctx, &live, "get", r.resource(), "--output=json"); err != nil {
			return false, err
		} else if live.Spec.Replicas != 0 {
			return false, errors.New("the StatefulSet was scaled up again: pause the automatic sync of Argo CD or Flux")
		}
		return len(pods) == 0, nil
	})
}

// allReady reports whether all pods are ready. It fails with the log of a container that keeps crashing.
func (r *EnsembleRestore) allReady(ctx context.Context) (bool, error) {
	pods, err := r.pods(ctx, r.set)
	ready := 0
	for _, p := range pods {
		if p.ready() {
			ready++
		}
		for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if c.State.Waiting.Reason == "CrashLoopBackOff" {
				var log strings.Builder
				_, err := r.stream(ctx, nil, &log, "logs", p.Metadata.Name, "--container="+c.Name, "--tail=10")
				return false, errors.Join(fmt.Errorf("%s keeps failing:\n%s", p.Metadata.Name, indent(log.String())), err)
			}
		}
	}
	return ready == r.set.Spec.Replicas, err
}
