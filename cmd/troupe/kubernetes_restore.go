package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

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

// These match the output of 'troupe restore --dry-run'.
var (
	resolvedZxid     = regexp.MustCompile(`zxid (0x[0-9a-f]+)`)
	resolvedTimeline = regexp.MustCompile(`(?m)^Timeline: (\d+)`)
)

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
		s.name = entrypointName
		_, err = s.setUpContainer(true)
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
	flags.String("zxid", "", "the last transaction to restore")
	flags.String("time", "", "restore the state at this time")
	flags.String("timeline", "", "the backup's timeline")
	flags.Bool("s3-allow-http", false, "allow an S3 endpoint without TLS")
	flags.Bool("s3-instance-metadata", false, "take credentials from the instance metadata service")
	if err := flags.Parse(args); err != nil {
		return err
	} else if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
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
	source, moment := []string{"--from", *from}, []string(nil)
	flags.Visit(func(f *flag.Flag) {
		switch arg := "--" + f.Name + "=" + f.Value.String(); f.Name {
		case "from":
		case "zxid", "time", "timeline":
			moment = append(moment, arg)
		default:
			source = append(source, arg)
		}
	})
	var output bytes.Buffer
	if run(slices.Concat([]string{"restore", zooCfg(s.confDir(), ""), "--dry-run"}, source, moment), &output, s.errs) != 0 {
		return errors.New("the dry run of the restore failed: nothing is staged, and the server is unchanged")
	}
	fmt.Fprint(s.errs, strings.TrimSuffix(output.String(), "Dry run: nothing was changed.\n"))
	zxid := resolvedZxid.FindStringSubmatch(output.String())
	if zxid == nil {
		return errors.New("cannot stage the restore: its dry run did not report the zxid to restore to")
	}
	// Pin the restore point, since a backup in S3 keeps growing and all pods must restore the same state.
	plan := kube.RestorePlan{ID: fmt.Sprintf("%s-%x", zxid[1], hash[:4]), Point: []string{"--zxid=" + zxid[1]}}
	if timeline := resolvedTimeline.FindStringSubmatch(output.String()); timeline != nil {
		plan.Point = append(plan.Point, "--timeline="+timeline[1])
		if timeline[1] != "1" {
			plan.ID += "-" + timeline[1]
		}
	}
	plan.Args = slices.Concat(source, plan.Point)
	if err := dir.Save(plan); err != nil {
		return err
	}
	fmt.Fprintln(s.out, plan.ID)
	return nil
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
	if run(slices.Concat([]string{"restore", zooCfg(setup.ConfDir, ""), "--replace"}, plan.Args), p.out, p.errs) != 0 {
		return fmt.Errorf("restore %s has failed. To cancel it and start the server with its existing data, remove the restore annotation: "+
			"kubectl annotate statefulset/%s %s-", plan.ID, p.name, kube.RestoreAnnotation)
	}
	return dir.MarkApplied(plan.ID)
}
