package servercmd

import (
	"context"
	"errors"
	"os"
	"strings"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/migration/inplace"
)

// errNotRunning says why no server runs. A server that cannot reach its dataDir records nothing there, and leaves the files
// of an earlier process, so those count last.
func errNotRunning(ctx context.Context, cfg *config.Config) error {
	because := func(why string) error {
		return output.Errorf(output.NotRunning, "no server runs on %s: %s", cfg.DataDir, why)
	}
	if err := inplace.CheckStart(ctx, cfg.File); err != nil && !errors.Is(err, inplace.ErrUnverified) {
		return because(err.Error())
	}
	if err := datadir.CheckMounted(cfg); err != nil {
		return because(err.Error())
	}
	const exited = "the last server process exited with this error: "
	if service, _ := daemon.PackageService(cfg.File); service.Failure != "" {
		return because(exited + service.Failure)
	}
	if log := daemon.LogFilePath(cfg.DataDir); daemon.HasCrashOutput(log) {
		return because("the last server process crashed; see " + daemon.StdoutFilePath(log))
	}
	if why := daemon.ExitReason(cfg.DataDir); why != "" {
		return because(exited + why)
	}
	if u := serviceuser.Of(cfg); u != nil {
		if problems := u.Unreadable(cfg); len(problems) > 0 {
			return because(strings.Join(problems, "; "))
		}
	}
	if daemon.ExitReasonWriteFailed(cfg.DataDir) {
		return because("the last server process exited without recording a reason; is the disk full? See 'troupe help troubleshooting'")
	}
	if _, err := os.Stat(datadir.PidFilePath(cfg.DataDir)); err == nil { // every exit that the server controls removes the file
		return because("the last server process was killed (SIGKILL or the OOM killer: see dmesg), or the machine went down")
	}
	if path := target.PackagedConfig(); cfg.File == "" && path != "" {
		return output.Errorf(output.NotRunning, "no server runs on %s; for the package's server, run 'troupe status %s'", cfg.DataDir, path)
	}
	return output.Errorf(output.NotRunning, "no server runs on %s", cfg.DataDir)
}
