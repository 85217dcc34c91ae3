//go:build integration

package stock_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// recipeJars hold the recipes that come with the Java client.
var recipeJars = []string{
	"/usr/share/java/zookeeper-recipes-lock.jar",
	"/usr/share/java/zookeeper-recipes-election.jar",
	"/usr/share/java/zookeeper-recipes-queue.jar",
}

// javaMissing returns the missing dependency, if any, of the Java client's suite.
func javaMissing() error {
	missing := []error{servers.CheckInstalled(servers.Apache), program("javac", "default-jdk-headless")}
	for _, jar := range recipeJars {
		if _, err := os.Stat(jar); err != nil {
			missing = append(missing, fmt.Errorf("Debian's package libzookeeper-java is needed: %w", err))
		}
	}
	return errors.Join(missing...)
}

// compileJava compiles the programs in testdata/java, once, and returns the class path to run them.
var compileJava = sync.OnceValues(func() (string, error) {
	libraries := strings.Join(append([]string{servers.ClassPath}, recipeJars...), ":")
	classes, err := servertest.CompileJava("testdata/java", libraries)
	return classes + ":" + libraries, err
})

// javaCommand runs one of the programs in testdata/java.
func javaCommand(t *testing.T, class string, args ...string) *exec.Cmd {
	t.Helper()
	path, err := compileJava()
	if err != nil {
		t.Fatal(err)
	}
	options := []string{
		"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", path, class,
	}
	return exec.Command("java", append(options, args...)...)
}

func TestJava_ClientSuitePasses(t *testing.T) {
	servertest.SkipUnlessLong(t)
	onEachDeployment(t, javaSuite)
}

func javaSuite(t *testing.T, f deployment) {
	servertest.RequireDependency(t, javaMissing())
	runSuite(t, f, javaCommand(t, "Suite", shared(t, f).here))
}
