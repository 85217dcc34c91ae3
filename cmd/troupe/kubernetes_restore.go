package main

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

	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/kube"
)

const backupVolume = "/backups"

const restoreScriptUsage = `The steps of 'troupe restore-release' that run in a pod.

  restore.sh export >FILE                                      write this pod's backup as a tar archive
  restore.sh stage [--zxid ZXID | --time TIME] <FILE           validate a restore from an archive, and print its id
  restore.sh stage [--zxid ZXID | --time TIME] --from s3://... the same from S3; also takes the --s3-* flags
  restore.sh status                                            print the id of the staged restore
  restore.sh apply                                             for the chart's init container: carry out a committed restore
  restore.sh cancel                                            remove the staged restore

Staging changes nothing in the server. A pod restores when it starts while the
StatefulSet has the annotation troupe/restore=ID.`

// stageRestore implements the container image's restore.sh, which exports backups and stages or cancels restores.
func (s *scriptRun) stageRestore(args []string) int {
	var err error
	switch {
	case slices.Equal(args, []string{"export"}):
		err = kube.ExportBackup(backupVolume+"/zk", s.out)
	case slices.Equal(args, []string{"cancel"}):
		err = podStagingDir().Clear()
	case slices.Equal(args, []string{"status"}):
		var plan *kube.RestorePlan
		plan, err = podStagingDir().RestorePlan()
		if plan != nil {
			fmt.Fprintln(s.out, plan.ID)
		} else if err == nil {
			err = errors.New("no restore is staged on this pod")
		}
	case slices.Equal(args, []string{"status", "--json"}):
		var status kube.RestoreStatus
		status, err = podStagingDir().Status()
		if err == nil {
			err = cli.PrintJSON(s.out, status)
		}
	case slices.Equal(args, []string{"apply"}):
		err = s.applyRestore()
	case len(args) > 0 && args[0] == "stage":
		if err = s.refuseWhileCommitted(); err == nil {
			err = s.stage(podStagingDir(), args[1:], os.Stdin)
		}
	default:
		fmt.Fprintln(s.errs, restoreScriptUsage)
		return 2
	}
	if err != nil {
		printError(s.errs, err)
		return 1
	}
	return 0
}

// applyRestore carries out a committed restore, as the start of a server would.
func (s *scriptRun) applyRestore() error {
	_, err := s.setUpContainer(containerCommand{purpose: startsServer}, true)
	return err
}

// refuseWhileCommitted returns an error if the StatefulSet still has the annotation that committed an earlier restore.
// That annotation could otherwise trigger the newly staged restore in this pod alone.
func (s *scriptRun) refuseWhileCommitted() error {
	name := os.Getenv(statefulSetVariable)
	api, err := kube.InCluster(kube.ServiceAccountDir)
	if err != nil {
		return err
	}
	set, err := api.StatefulSet(context.Background(), name)
	if err == nil && set.Metadata.Annotations[kube.RestoreAnnotation] != "" {
		return fmt.Errorf("the StatefulSet still has the annotation of an earlier restore: remove it first with 'kubectl annotate statefulset/%s %s-'",
			name, kube.RestoreAnnotation)
	}
	return err
}

// stage validates a restore by rebuilding its state in memory, and saves it as the pod's plan.
func (s *scriptRun) stage(dir kube.RestoreStagingDir, args []string, archive io.Reader) (err error) {
	flags := flag.NewFlagSet("restore.sh stage", flag.ContinueOnError)
	flags.SetOutput(s.errs)
	from := flags.String("from", "", "the backup's URL; without it, a tar archive is read from standard input")
	zxid := flags.String("zxid", "", "the last transaction to restore")
	when := flags.String("time", "", "restore the state at this time")
	timeline := flags.Int("timeline", 0, "the backup's timeline")
	var access storeFlags
	flags.BoolVar(&access.AllowHTTP, "s3-allow-http", false, "allow an S3 endpoint without TLS")
	flags.BoolVar(&access.AllowInstanceMetadata, "s3-instance-metadata", false, "take credentials from the instance metadata service")
	if err := flags.Parse(args); err != nil {
		return err
	} else if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	at, err := parseMoment(*zxid, *when)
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
	done, err := s.dryRunRestore(access, *from, *timeline, at)
	if err != nil {
		return fmt.Errorf("%w\nthe dry run of the restore failed: nothing is staged, and the server is unchanged", err)
	}
	warnOfRestored(s.errs, done)
	printDryRun(s.errs, done)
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
	fmt.Fprintln(s.out, plan.ID)
	return nil
}

func (s *scriptRun) dryRunRestore(access storeFlags, from string, timeline int, at backup.RecoveryTarget) (*backup.RestoreResult, error) {
	cfg, _, err := (&configFlag{path: zooCfg(s.confDir(), "")}).load()
	if err != nil {
		return nil, err
	}
	store, err := access.open(context.Background(), from, s.errs)
	if err != nil {
		return nil, err
	}
	store.Timeline = timeline
	return backup.DryRunRestore(cfg, store, at, problemLog(s.errs))
}

// restoreStaged runs the restore that was staged in this pod, if the StatefulSet's restore annotation has its id.
func (p *chartPod) restoreStaged(setup *container.Setup) error {
	if _, err := os.Stat(backupVolume + "/restore"); err == nil {
		fmt.Fprintf(p.errs, "troupe: warning: %s/restore is ignored, and nothing is restored from it: see Restore in 'troupe help kubernetes'\n", backupVolume)
	}
	dir := podStagingDir()
	plan, err := dir.RestorePlan()
	switch {
	case plan == nil:
		return err
	case p.apiErr != nil:
		return fmt.Errorf("cannot decide whether to apply the staged restore %s, because the StatefulSet's annotations cannot be read: %w", plan.ID, p.apiErr)
	case p.set.Metadata.Annotations[kube.RestoreAnnotation] != plan.ID:
		fmt.Fprintf(p.errs, "troupe: restore %s is staged but not committed: starting with the existing data\n", plan.ID)
		return nil
	}
	if run(slices.Concat([]string{"restore", setup.ConfigPath, "--replace"}, plan.Args), p.out, p.errs) != 0 {
		return fmt.Errorf("restore %s has failed. To cancel it and start the server with its existing data, remove the restore annotation: "+
			"kubectl annotate statefulset/%s %s-", plan.ID, p.name, kube.RestoreAnnotation)
	}
	return dir.MarkApplied(plan.ID)
}
