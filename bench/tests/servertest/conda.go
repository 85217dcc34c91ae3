package servertest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// InstallFromCondaForge returns the path of a statically linked program from a conda-forge package. The first call installs the
// program into the user's cache, which needs micromamba.
func InstallFromCondaForge(pkg, version, program string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cached := filepath.Join(cache, "troupe-stock", pkg+"-"+version)
	if _, err := os.Stat(cached); err == nil {
		return cached, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	// Install into a directory unique to this process, since the tests of several packages may install at the same
	// time.
	prefix := fmt.Sprintf("%s-%d", cached, os.Getpid())
	defer os.RemoveAll(prefix)
	install := exec.CommandContext(ctx, "micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", pkg+"="+version)
	if out, err := install.CombinedOutput(); err != nil {
		return "", fmt.Errorf("install %s with micromamba: %w: %s", pkg, err, out)
	}
	return cached, os.Rename(filepath.Join(prefix, "bin", program), cached)
}
