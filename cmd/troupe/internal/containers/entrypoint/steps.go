package entrypoint

import (
	"context"
	"fmt"
	"os"

	"troupe/cmd/troupe/internal/containers/imageconfig"
)

func (r *runner) takeSteps(ctx context.Context, steps []step) error {
	for _, s := range steps {
		if err := r.take(ctx, s); err != nil {
			return err
		}
		if err := r.env.install(); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) take(ctx context.Context, s step) (err error) {
	switch s {
	case prepareScript:
		r.prepareScript()
	case askKubernetes:
		if r.start, err = r.pod().BeginStart(ctx, r.env); r.start != nil {
			r.env = r.env.withAll(r.start.ServerVariables)
		}
	case resolve:
		return r.resolve()
	case assumeMyID:
		r.loader.PendingMyID = r.setup.MyID
	case recordConfig:
		r.setup.RecordConfigInUse()
	case writeConfig:
		return r.setup.WriteConfig()
	case writeMissingConfig:
		return r.setup.WriteMissingConfig()
	case useTemporaryJAAS:
		return r.setup.UseTemporaryJAAS()
	case exportConfig:
		r.exportJAAS()
		r.env = r.envWithDefaultConfig()
	case predictHandover:
		if r.setup != nil || r.readSetup() == nil { // a start that is refused changes no owner
			r.handover = r.setup.PredictHandover()
		}
	case createDataDirs:
		return r.setup.CreateDataDirs()
	case dropRoot:
		if r.backupDir != "" && !r.setup.ServerUserCanRead(r.backupDir) {
			return r.setup.GiveFiles()
		}
		return r.setup.DropRoot()
	case dropRootWithoutChanges:
		if r.handover == nil || !r.handover.HasUnreadableCredentials {
			return r.setup.DropRootWithoutChanges()
		}
	case initializeData:
		if len(r.setup.RootACLUsers) > 0 {
			r.env = r.env.with(imageconfig.RestrictsRootVariable, "1")
		}
		if path := r.setup.FollowedJAAS(r.env); path != "" {
			r.env = r.env.with(imageconfig.GeneratedJAASVariable, path)
		}
		return r.setup.InitializeData()
	case restoreStaged:
		if r.start != nil {
			return r.start.RestoreStaged(ctx, r.setup.ConfigPath)
		}
	case giveFiles:
		return r.setup.GiveFiles()
	}
	return err
}

func (r *runner) readSetup() error {
	here, err := imageconfig.CurrentEnvironment(r.request, r.env)
	if err != nil {
		return err
	}
	if r.start != nil {
		here.Variables = r.start.Variables
	}
	r.setup, err = imageconfig.Read(here)
	return err
}

func (r *runner) resolve() error {
	if err := r.readSetup(); err != nil {
		return err
	}
	for _, warning := range r.setup.Warnings {
		fmt.Fprintln(os.Stderr, "troupe: warning:", warning)
	}
	if r.setup.LogLevel != "" && r.env.get("TROUPE_LOG_LEVEL") == "" {
		r.env = r.env.with("TROUPE_LOG_LEVEL", r.setup.LogLevel)
	}
	return nil
}

// prepareScript generates the zoo.cfg for another program, such as a shell that edits the file and then starts a server.
// The program runs even if that fails: it may correct the variables, and a start reports what is still wrong.
func (r *runner) prepareScript() {
	if r.readSetup() == nil && r.setup.WriteMissingConfig() == nil {
		_ = r.setup.ShareCredentials()
		r.exportJAAS()
	}
}

func (r *runner) exportJAAS() {
	const variable = "_JAVA_OPTIONS" // unlike JVMFLAGS, a java.env hardly ever overwrites it
	if flag := r.setup.JAASFlag(); flag != "" {
		r.env = r.env.with(variable, r.env.get(variable)+" "+flag)
	}
}
