//go:build integration

package stock_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"troupe/bench/tests/servertest"
)

const python = "python3"

// kazooMissing returns the missing dependency, if any, of kazoo's suite.
func kazooMissing() error {
	if out, err := exec.Command(python, "-c", "import kazoo").CombinedOutput(); err != nil {
		return fmt.Errorf("python3 needs the package kazoo: %w: %s", err, out)
	}
	return nil
}

func pythonCommand(t *testing.T, script string, args ...string) *exec.Cmd {
	cmd := exec.Command(python, append([]string{testdata(t, script)}, args...)...)
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	return cmd
}

func TestKazoo_ClientSuitePasses(t *testing.T) { onEachDeployment(t, kazooSuite) }

func kazooSuite(t *testing.T, f deployment) {
	servertest.RequireDependency(t, kazooMissing())
	at := shared(t, f)
	cmd := pythonCommand(t, "kazoo/suite.py", at.here)
	cmd.Env = append(cmd.Env, "TROUPE_STOCK_SPREAD="+roundRobinAddr(t, at))
	runSuite(t, f, cmd)
}
