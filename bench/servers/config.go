package servers

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// zooCfg is the content of a server's zoo.cfg: the generated lines, merged with spec.Config.
func zooCfg(spec ServerSpec, port int) []byte {
	lines := []string{
		"tickTime=2000",
		"dataDir=" + filepath.Join(spec.Dir, "data"),
	}
	if spec.Port == 0 {
		lines = append(lines, "clientPort="+strconv.Itoa(port), "clientPortAddress="+spec.host(), "4lw.commands.whitelist=*")
	}
	if spec.Kind == Apache {
		lines = append(lines, "admin.enableServer=false")
	}
	var b bytes.Buffer
	for _, line := range MergeConfig(lines, spec.Config) {
		fmt.Fprintln(&b, line)
	}
	return b.Bytes()
}

// MergeConfig merges two lists of zoo.cfg lines. A line in the second list replaces those with the same key in the
// first, and a line "key=" without a value removes the key.
func MergeConfig(lines, more []string) (merged []string) {
	for _, line := range lines {
		k, _ := splitConfigLine(line)
		if !slices.ContainsFunc(more, func(m string) bool { other, _ := splitConfigLine(m); return other == k }) {
			merged = append(merged, line)
		}
	}
	for _, line := range more {
		if _, value, found := strings.Cut(line, "="); !found || strings.TrimSpace(value) != "" {
			merged = append(merged, line)
		}
	}
	return merged
}

// splitConfigLine returns the key and the value of a zoo.cfg line.
func splitConfigLine(line string) (key, value string) {
	key, value, _ = strings.Cut(line, "=")
	return strings.TrimSpace(key), strings.TrimSpace(value)
}

// configuredPort is the clientPort in some lines of a zoo.cfg; 0 if they have none.
func configuredPort(lines []string) (int, error) {
	for _, line := range lines {
		key, value := splitConfigLine(line)
		if key != "clientPort" {
			continue
		}
		port, err := strconv.Atoi(value)
		if err != nil {
			return 0, fmt.Errorf("config line %q: %w", line, err)
		}
		return port, nil
	}
	return 0, nil
}

// withFreeAdminPort returns spec.Config, with an admin port of its own for a server that would otherwise take this machine's
// port 8080. That port belongs to the user's server, to which commands with this zoo.cfg would then talk.
func withFreeAdminPort(spec ServerSpec) ([]string, error) {
	decidesPort := slices.ContainsFunc(spec.Config, func(line string) bool {
		key, value := splitConfigLine(line)
		return key == "admin.serverPort" || key == "admin.enableServer" && value == "false"
	})
	if spec.Kind != Troupe || spec.EnterNamespace != nil || decidesPort {
		return spec.Config, nil
	}
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	lines := append(slices.Clone(spec.Config), "admin.serverPort="+strconv.Itoa(port))
	if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "admin.serverAddress") }) {
		lines = append(lines, "admin.serverAddress=127.0.0.1") // or the key for the port would open all interfaces
	}
	return lines, nil
}

// makeDirectory creates a server's directory, and that of its data.
func makeDirectory(dir string) error {
	if !filepath.IsAbs(dir) {
		return errors.New("server directory must be an absolute path, got " + strconv.Quote(dir))
	}
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o755); err != nil {
		return fmt.Errorf("make server directory: %w", err)
	}
	return nil
}

// prepare creates a server's directory, chooses its client port, and writes its zoo.cfg. It does not start it.
func prepare(spec ServerSpec) (*Server, error) {
	if err := makeDirectory(spec.Dir); err != nil {
		return nil, err
	}
	port, err := configuredPort(spec.Config)
	if port = cmp.Or(spec.Port, port); err == nil && port == 0 {
		port, err = freePort()
	}
	if err != nil {
		return nil, err
	}
	withAdmin := spec
	if withAdmin.Config, err = withFreeAdminPort(spec); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(spec.Dir, configName), zooCfg(withAdmin, port), 0o644); err != nil {
		return nil, fmt.Errorf("write configuration: %w", err)
	}
	return &Server{Addr: net.JoinHostPort(spec.host(), strconv.Itoa(port)), Dir: spec.Dir, LogPath: filepath.Join(spec.Dir, logName), spec: spec}, nil
}

// WriteConfig writes the zoo.cfg of a server with a fixed port, for commands that run before its first start.
func WriteConfig(spec ServerSpec) error {
	_, err := prepare(spec)
	return err
}
