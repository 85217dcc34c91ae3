package imageconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"troupe/cluster/membership"
)

func (s *Setup) myIDPath() string { return filepath.Join(s.Config.DataDir, "myid") }

// resolveMyID determines the id to write to a data directory that has none. A volume keeps its id permanently, so an id
// that the server would refuse is never written.
func (s *Setup) resolveMyID(v *variables, hostname string) {
	name := "ZOO_MY_ID"
	if v.value(name) == "" {
		name = "ZOO_SERVER_ID"
	}
	id := v.value(name)
	own, err := readText(s.myIDPath())
	if err == nil && id != "" && id != own {
		s.warn("%s has no effect: %s says that this volume belongs to server %s, not %s", name, s.myIDPath(), own, id)
	}
	if !errors.Is(err, fs.ErrNotExist) || s.Config.Gather.Enabled() {
		return
	}
	if _, err := membership.ParseID(id); id != "" && (err != nil || strings.HasPrefix(id, "+")) {
		v.refuse("%s is %q; want this server's id, a whole number such as 1", name, id)
		return
	}
	isImageDir := s.isImageDataDir(v)
	if s.Config.HasInvalidServers || !isImageDir && s.Config.MyIDProblem == "" {
		return
	}
	isChosen := id != ""
	if !isChosen {
		id = idOfHost(s.Config.Servers, hostname)
	}
	if id == "" && (isImageDir || !s.keepsZooCfg) {
		id = "1" // as in both images
	}
	withID, err := s.load(id)
	switch {
	case err != nil:
		v.refuse("%w", err)
	case withID.MyIDProblem == "":
		s.MyID, s.Config = id, withID
	case isChosen:
		v.refuse("%s is %s, but the configuration has no line server.%[2]s; want one of the ids %s", name, id, listedIDs(withID.Servers))
	default:
		v.refuse("ZOO_MY_ID is not set, no server.N line has the host name %s, and %s does not exist: set ZOO_MY_ID to one of the ids %s. "+
			"If the server had data, check that its volume is mounted", hostname, s.myIDPath(), listedIDs(withID.Servers))
	}
}

// isImageDataDir reports whether the data are where ZooKeeper's images write a myid even for a standalone server.
func (s *Setup) isImageDataDir(v *variables) bool {
	return s.Config.DataDir == bitnamiData || s.Config.DataDir == filepath.Clean(v.valueOr("ZOO_DATA_DIR", officialData))
}

// idOfHost returns the id of the only server or of the one with this host name, or "". The pods of a StatefulSet share
// their environment, but not their names.
func idOfHost(servers []membership.Server, hostname string) string {
	hostname, _, _ = strings.Cut(hostname, ".")
	for _, server := range servers {
		if host, _, _ := strings.Cut(server.Host, "."); host == hostname || len(servers) == 1 {
			return fmt.Sprint(server.ID)
		}
	}
	return ""
}

func listedIDs(servers []membership.Server) string {
	var ids []string
	for _, server := range servers {
		ids = append(ids, fmt.Sprint(server.ID))
	}
	return strings.Join(ids, ", ")
}
