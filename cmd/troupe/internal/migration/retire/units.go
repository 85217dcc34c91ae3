package retire

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"troupe/persistence/durable"
)

// adminUnitDir has the units that the administrator has written, and the links that mask units.
const adminUnitDir = "/etc/systemd/system"

// unitName matches the name of a service, but not that of a template.
var unitName = regexp.MustCompile(`^[\w:.@\\-]*[\w:.\\-]\.service$`)

// isServiceOrTarget is like unitName. A target passes a stop on to the services that require it.
func isServiceOrTarget(name string) bool {
	if base, isTarget := strings.CutSuffix(name, ".target"); isTarget {
		name = base + ".service"
	}
	return unitName.MatchString(name)
}

// unit has the properties of a systemd service or target, as 'systemctl show' prints them.
type unit map[string]string

const unitProperties = "Id,Names,ActiveState,MainPID,ExecStart,Environment,EnvironmentFiles,WorkingDirectory,SourcePath," +
	"RequiredBy,RequisiteOf,BoundBy,ConsistsOf,Requires,Requisite,BindsTo"

func (u unit) name() string { return u["Id"] }

func hasSystemd() bool { return exists("/run/systemd/system") }

func systemctl(ctx context.Context, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "systemctl", args...)
	cmd.Stderr = &stderr
	text, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return string(text), nil
}

// listUnits returns all services and targets of this machine, and those of the given names even if they do not exist.
func listUnits(ctx context.Context, names []string) ([]unit, error) {
	if !hasSystemd() {
		return nil, nil
	}
	names = slices.Clone(names)
	for _, list := range []string{"list-unit-files", "list-units"} { // only the first has stopped services, and the second instances
		text, err := systemctl(ctx, list, "--type=service,target", "--all", "--plain", "--full", "--no-legend")
		if err != nil {
			return nil, err
		}
		names = append(names, strings.Fields(text)...)
	}
	names = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool { return !isServiceOrTarget(name) })
	text, err := systemctl(ctx, append([]string{"show", "--property=" + unitProperties, "--"}, names...)...)
	return parseUnits(text), err
}

func parseUnits(text string) (all []unit) {
	for block := range strings.SplitSeq(text, "\n\n") {
		u := unit{}
		for line := range strings.Lines(block) {
			key, value, _ := strings.Cut(line, "=")
			u[key] = strings.TrimSpace(u[key] + " " + value) // a list may have a line for each element
		}
		isAlias := slices.ContainsFunc(all, func(other unit) bool { return other.name() == u.name() })
		if u.name() != "" && !isAlias {
			all = append(all, u)
		}
	}
	return all
}

// holds reports whether a process belongs to the unit.
func (u unit) holds(pid int) bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid)) // none if the process has ended
	return u.isIn(string(groups))
}

// isIn reports whether a process's cgroup file names the unit. The property ControlGroup would not do: it is empty between
// two starts of a service that keeps restarting.
func (u unit) isIn(groups string) bool {
	for line := range strings.SplitSeq(groups, "\n") {
		// A user's manager may have a service of the same name.
		if above, _, found := strings.Cut(line+"/", "/"+u.name()+"/"); found && !strings.Contains(above, "/user@") {
			return true
		}
	}
	return false
}

// dependents returns the services and targets that stop with the unit, or cannot start while it is masked. The unit's own
// properties lack those that systemd has not loaded, because they are stopped.
func (u unit) dependents(all []unit) []string {
	found := u.lists("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf")
	isOwnName := func(name string) bool { return slices.Contains(u.lists("Id", "Names"), name) }
	for _, other := range all {
		if slices.ContainsFunc(other.lists("Requires", "Requisite", "BindsTo"), isOwnName) {
			found = append(found, other.name())
		}
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(found))), func(name string) bool { return !isServiceOrTarget(name) })
}

// lists returns the elements of some properties.
func (u unit) lists(properties ...string) (all []string) {
	for _, property := range properties {
		all = append(all, strings.Fields(u[property])...)
	}
	return all
}

// isMasked ignores a mask below /run, which the next boot removes.
func isMasked(name string) bool {
	target, err := os.Readlink(filepath.Join(adminUnitDir, name))
	return err == nil && target == os.DevNull
}

// stopAndMask stops the unit first, because a masked one has lost its ExecStop. It leaves the unit enabled, which has no
// effect while it is masked.
func (u unit) stopAndMask(ctx context.Context, out io.Writer) error {
	if state := u["ActiveState"]; state != "inactive" && state != "failed" {
		if _, err := systemctl(ctx, "stop", "--", u.name()); err != nil {
			return err
		}
	}
	if path := filepath.Join(adminUnitDir, u.name()); exists(path) && !isMasked(u.name()) { // the mask needs that path
		kept, err := moveAside(path)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s is kept as %s.\n", path, kept)
	}
	if _, err := systemctl(ctx, "mask", "--", u.name()); err != nil {
		return err
	}
	syscall.Sync() // systemctl does not make its link durable
	fmt.Fprintf(out, "%s is stopped and masked.\n", u.name())
	return nil
}

// unmask does without 'systemctl unmask', which would also disable a unit whose file was moved aside.
func unmask(ctx context.Context, name string, out io.Writer) (err error) {
	path := filepath.Join(adminUnitDir, name)
	switch {
	case exists(path) && !isMasked(name): // the unit has been installed again
	case exists(path + asideSuffix):
		err = durable.Rename(path+asideSuffix, path)
	case exists(path):
		if err = os.Remove(path); err == nil {
			err = durable.SyncDir(adminUnitDir)
		}
	}
	if err == nil && hasSystemd() {
		_, err = systemctl(ctx, "daemon-reload")
	}
	if err == nil {
		fmt.Fprintf(out, "%s is unmasked.\n", name)
	}
	return err
}
