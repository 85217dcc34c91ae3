package pod

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/kube"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/backup/s3"
)

const backupVolume = "/backups"

const restoreScriptUsage = `The steps of 'troupe restore-release' that run in a pod.

  restore.sh export >FILE                                      write this pod's backup as a tar archive
  restore.sh stage [--zxid ZXID | --time TIME] <FILE           validate a restore from an archive, and print its id
  restore.sh stage [--zxid ZXID | --time TIME] --from s3://... the same from S3; also takes the --s3-* flags
  restore.sh status                                            print the id of the staged restore
  restore.sh cancel                                            remove the staged restore

Staging changes nothing in the server. A pod restores when it starts while the
StatefulSet has the annotation troupe/restore=ID.`

// Restore says which state of which backup a pod is to restore.
type Restore struct {
	ConfigPath string
	From       string
	S3         s3.Options
	Timeline   backup.TimelineFlag
	Target     backup.RecoveryTarget
}

// RestoreScript implements the image's restore.sh, which exports backups and stages or cancels restores.
func (p *Pod) RestoreScript(ctx context.Context, args []string) int {
	var err error
	switch {
	case slices.Equal(args, []string{"export"}):
		err = kube.ExportBackup(backupVolume+"/zk", p.Out)
	case slices.Equal(args, []string{"cancel"}):
		err = stagingDir().Clear()
	case slices.Equal(args, []string{"status"}):
		var plan *kube.RestorePlan
		plan, err = stagingDir().RestorePlan()
		if plan != nil {
			fmt.Fprintln(p.Out, plan.ID)
		} else if err == nil {
			err = errors.New("no restore is staged on this pod")
		}
	case slices.Equal(args, []string{"status", "--json"}):
		var status kube.RestoreStatus
		status, err = stagingDir().Status()
		if err == nil {
			err = output.PrintJSON(p.Out, status)
		}
	case len(args) > 0 && args[0] == "stage":
		if err = refuseWhileCommitted(ctx); err == nil {
			err = p.stage(ctx, stagingDir(), args[1:], os.Stdin)
		}
	default:
		fmt.Fprintln(p.Errs, restoreScriptUsage)
		return 2
	}
	if err != nil {
		output.PrintError(p.Errs, err)
		return 1
	}
	return 0
}

// MayHaveStagedRestore reports whether a restore is staged in this pod, or its plan cannot be read.
func MayHaveStagedRestore() bool {
	plan, err := stagingDir().RestorePlan()
	return plan != nil || err != nil
}

// refuseWhileCommitted returns an error if the StatefulSet still has the annotation that committed an earlier restore.
// That annotation could otherwise trigger the newly staged restore in this pod alone.
func refuseWhileCommitted(ctx context.Context) error {
	name := os.Getenv(statefulSetVariable)
	api, err := kube.InCluster(kube.ServiceAccountDir)
	if err != nil {
		return err
	}
	set, err := api.StatefulSet(ctx, name)
	if err == nil && set.Metadata.Annotations[kube.RestoreAnnotation] != "" {
		return fmt.Errorf("the StatefulSet still has the annotation of an earlier restore: remove it first with 'kubectl annotate statefulset/%s %s-'",
			name, kube.RestoreAnnotation)
	}
	return err
}

// stage validates a restore by rebuilding its state in memory, and saves it as the pod's plan.
func (p *Pod) stage(ctx context.Context, dir kube.RestoreStagingDir, args []string, archive io.Reader) (err error) {
	flags := flag.NewFlagSet("restore.sh stage", flag.ContinueOnError)
	flags.SetOutput(p.Errs)
	from := flags.String("from", "", "the backup's URL; without it, a tar archive is read from standard input")
	zxid := flags.String("zxid", "", "the last transaction to restore")
	when := flags.String("time", "", "restore the state at this time")
	var timeline backup.TimelineFlag
	flags.Var(&timeline, "timeline", "the backup's timeline: a number, or latest")
	var access s3.Options
	flags.BoolVar(&access.AllowHTTP, "s3-allow-http", false, "allow an S3 endpoint without TLS")
	flags.BoolVar(&access.AllowInstanceMetadata, "s3-instance-metadata", false, "take credentials from the instance metadata service")
	flags.BoolVar(&access.VirtualHost, "s3-virtual-host", false, "put the bucket into the endpoint's host name")
	if err := flags.Parse(args); err != nil {
		return err
	} else if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	at, err := p.Commands.ParseRecoveryTarget(*zxid, *when)
	if err != nil {
		return err
	}
	if err := dir.Clear(); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, dir.Clear())
		}
	}()
	sum := sha256.Sum256([]byte(*from))
	hash := sum[:]
	if *from == "" {
		hash, err = dir.Unpack(archive)
		if err != nil {
			return err
		}
		*from = dir.BackupDir()
	}
	source := []string{"--from", *from}
	flags.Visit(func(f *flag.Flag) {
		if strings.HasPrefix(f.Name, "s3-") {
			source = append(source, "--"+f.Name+"="+f.Value.String())
		}
	})
	done, err := p.Commands.DryRunRestore(ctx, Restore{ConfigPath: p.Paths.ZooCfg(), From: *from, S3: access, Timeline: timeline, Target: at}, p.Errs)
	if err != nil {
		return fmt.Errorf("%w\nthe dry run of the restore failed: nothing is staged, and the server is unchanged", err)
	}
	// Pin the restore point, since a backup in S3 keeps growing and all pods must restore the same state.
	plan := kube.RestorePlan{ID: fmt.Sprintf("%v-%x", done.Zxid, hash[:4])}
	if done.Timeline > 0 { // data that a restore has quarantined have only one state
		plan.Point = []string{fmt.Sprint("--zxid=", done.Zxid), fmt.Sprint("--timeline=", done.Timeline)}
	}
	if done.Timeline > 1 {
		plan.ID += fmt.Sprint("-", done.Timeline)
	}
	plan.Args = slices.Concat(source, plan.Point)
	if err := dir.Save(plan); err != nil {
		return err
	}
	fmt.Fprintln(p.Out, plan.ID)
	return nil
}
