package servertest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// CompileJava compiles the Java sources in a directory, and returns the directory with the classes. The result is
// cached in the user's cache directory, because javac takes seconds of CPU time.
func CompileJava(sources, classPath string) (string, error) {
	compiler, err := exec.LookPath("javac")
	if err == nil {
		compiler, err = filepath.EvalSymlinks(compiler) // the resolved path includes the compiler's version
	}
	if err != nil {
		return "", err
	}
	files, err := filepath.Glob(filepath.Join(sources, "*.java"))
	if err != nil {
		return "", err
	}
	of := sha256.New()
	fmt.Fprintln(of, compiler, classPath)
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			return "", err
		}
		fmt.Fprintln(of, name, len(text))
		of.Write(text)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	kept := filepath.Join(cache, "troupe-stock", fmt.Sprintf("classes-%x", of.Sum(nil)[:12]))
	if _, err := os.Stat(kept); err == nil {
		return kept, nil
	}
	// Concurrent tests may both compile. Each uses a temporary directory, and the first rename wins.
	if err := os.MkdirAll(filepath.Dir(kept), 0o755); err != nil {
		return "", err
	}
	aside, err := os.MkdirTemp(filepath.Dir(kept), "compile-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(aside)
	args := append([]string{"-proc:none", "-d", aside, "-cp", classPath}, files...)
	if err := run(exec.Command(compiler, args...)); err != nil {
		return "", err
	}
	if err := os.Rename(aside, kept); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	return kept, nil
}
