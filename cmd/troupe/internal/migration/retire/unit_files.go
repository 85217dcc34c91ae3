package retire

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/persistence/durable"
)

// packagedUnit is the service of Debian's ZooKeeper.
const packagedUnit = "zookeeper.service"

var unitDirs = []string{adminUnitDir, "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// canStart reports whether a service is installed, and not masked.
func canStart(name string) bool {
	if !hasSystemd() || isMasked(name) {
		return false
	}
	if template, _, isInstance := strings.Cut(name, "@"); isInstance && canStartFile(template+"@.service") {
		return true
	}
	script, err := os.Stat(filepath.Join("/etc/init.d", strings.TrimSuffix(name, ".service")))
	return canStartFile(name) || err == nil && script.Mode()&0o111 != 0 // the removal of a package clears these bits
}

func canStartFile(name string) bool {
	return !isMasked(name) && slices.ContainsFunc(unitDirs, func(dir string) bool { return exists(filepath.Join(dir, name)) })
}

// resolveAlias returns the name under which systemd runs a unit. zookeeper.service may be an alias of Troupe's unit, for the
// sake of services that require it.
func resolveAlias(unitDir, name string) string {
	if target, err := os.Readlink(filepath.Join(unitDir, name)); err == nil && unitName.MatchString(filepath.Base(target)) {
		return filepath.Base(target)
	}
	return name
}

// readUnitFiles is listUnits for a user who cannot ask systemd, and is cheap enough to repeat. It returns the named services,
// those that the administrator has written, and those that are named after ZooKeeper.
func readUnitFiles(names []string) (all []unit) {
	if !hasSystemd() {
		return nil
	}
	names = append(slices.Clone(names), packagedUnit)
	for _, dir := range unitDirs {
		entries, _ := os.ReadDir(dir) // not all of them exist
		for _, e := range entries {
			if unitName.MatchString(e.Name()) && e.Type().IsRegular() && (dir == adminUnitDir || zooKeeperName.MatchString(e.Name())) {
				names = append(names, e.Name())
			}
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		all = append(all, readUnitFile(resolveAlias(adminUnitDir, name)))
	}
	return all
}

func readUnitFile(name string) unit {
	text := ""
	if script := filepath.Join("/etc/init.d", strings.TrimSuffix(name, ".service")); exists(script) {
		text = "ExecStart=" + script
	}
	for _, dir := range slices.Backward(unitDirs) {
		if path := filepath.Join(dir, name); exists(path) {
			text = readFile(path)
		}
	}
	dropIns, _ := filepath.Glob(filepath.Join(adminUnitDir, name+".d", "*.conf")) // none if the name has a backslash
	for _, path := range dropIns {
		text += "\n" + readFile(path)
	}
	return parseUnitFile(name, text)
}

// parseUnitFile returns the properties that say what a service runs.
func parseUnitFile(name, text string) unit {
	u := unit{"Id": name}
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		value = strings.TrimLeft(strings.TrimSpace(value), "-@+!")
		if key == "EnvironmentFile" {
			key += "s"
		}
		switch {
		case key == "WorkingDirectory", value == "":
			u[key] = value
		case key == "ExecStart", key == "Environment", key == "EnvironmentFiles":
			u[key] = strings.TrimSpace(u[key] + " " + value)
		}
	}
	return u
}

// Puppet and Ansible unmask a service in order to enable it, but leave its drop-ins alone. This one makes systemd skip the
// start, without an error. It depends on the record of Finish, so it ends with a purge of Troupe's package, and with the
// --unfinish of a release that does not know it.
const dropInText = `# Troupe has taken over from this Apache ZooKeeper. 'troupe takeover --unfinish' removes this file.
[Unit]
ConditionPathExists=!%s
`

func dropInPath(name string) string {
	return filepath.Join(adminUnitDir, name+".d", "retired-by-troupe.conf")
}

func addDropIn(name, configPath string) error {
	record, err := filepath.Abs(recordFile(configPath))
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(filepath.Dir(dropInPath(name)), 0o755); err != nil {
		return err
	}
	return durable.Replace(dropInPath(name), 0o644, durable.Content(fmt.Appendf(nil, dropInText, strings.ReplaceAll(record, "%", "%%"))))
}

func removeDropIn(name string) error {
	if err := os.Remove(dropInPath(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = os.Remove(filepath.Dir(dropInPath(name))) // it stays if it has other drop-ins
	return nil
}
