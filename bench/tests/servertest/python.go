package servertest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// ClickHouseVersion is the release of the Python package chdb-core, which is ClickHouse's engine. It takes 550 MB.
const ClickHouseVersion = "26.12.0"

// PythonPackage installs a package without its dependencies into the user's cache, once, and returns the directory for
// PYTHONPATH.
func PythonPackage(name, version string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "troupe-stock", name+"-"+version)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	// Concurrent tests may both install. Each uses a temporary directory, and the first rename wins.
	temporary := fmt.Sprintf("%s-%d", dir, os.Getpid())
	defer os.RemoveAll(temporary)
	err = run(exec.CommandContext(ctx, "python3", "-m", "pip", "install", "--quiet", "--no-deps", "--no-cache-dir", "--no-compile",
		"--only-binary=:all:", "--target", temporary, name+"=="+version))
	if err != nil {
		return "", fmt.Errorf("the Python package %s %s is needed: %w", name, version, err)
	}
	if err := os.Rename(temporary, dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	return dir, nil
}
