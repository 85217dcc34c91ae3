package retire

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/persistence/fileid"
)

// installation is what a ZooKeeper server's files say about it.
type installation struct {
	configPath  string
	dirs        []string // dataDir and dataLogDir; relative if they are so in the file, and the working directory is not known
	clientPorts []config.Binding
	self        membership.Server // its server.N line; zero for a standalone server
}

func readInstallation(configPath, workingDir string) (installation, error) {
	in := installation{configPath: configPath}
	lines, err := config.ReadProperties(configPath)
	if err != nil {
		return in, err
	}
	value := func(name string) (last string) {
		for _, s := range config.ApacheSettings(lines, nil, workingDir) {
			if s.Name == name {
				last = s.Value
			}
		}
		return last
	}
	if dynamic := value("dynamicConfigFile"); dynamic != "" {
		more, _ := config.ReadProperties(dynamic) // without its lines, the directories still identify the server
		lines = append(lines, more...)
	}
	in.dirs = withDirs(nil, value("dataDir"), value("dataLogDir"))
	myID, _ := os.ReadFile(filepath.Join(value("dataDir"), "myid")) // a standalone server has none
	id := strings.TrimSpace(string(myID))
	if self, err := membership.ParseServer(value("server." + id)); err == nil {
		in.self = self
		in.self.ID, _ = membership.ParseID(id) // Nobody if it is no number
	}
	plain, _ := strconv.Atoi(value("clientPort")) // 0 if there is none
	secure, _ := strconv.Atoi(value("secureClientPort"))
	in.clientPorts = []config.Binding{
		{Address: cmp.Or(value("clientPortAddress"), in.self.ClientAddress), Port: cmp.Or(plain, in.self.ClientPort)},
		{Address: cmp.Or(value("secureClientPortAddress"), in.self.SecureAddress), Port: cmp.Or(secure, in.self.SecurePort)},
	}
	return in, nil
}

func (in installation) absoluteDirs() []string {
	return slices.DeleteFunc(slices.Clone(in.dirs), func(dir string) bool { return !filepath.IsAbs(dir) })
}

// isReplacedBy reports whether a Troupe server has this ZooKeeper's data. preparedFrom is the zoo.cfg that was given to
// 'troupe takeover --prepare', or "". Any other ZooKeeper on the machine is a bystander.
func (in installation) isReplacedBy(c *config.Config, preparedFrom string) bool {
	isPrepared := fileid.Same(in.configPath, preparedFrom)
	isImported := slices.ContainsFunc(in.dirs, func(dir string) bool { return filepath.IsAbs(dir) && hasDir(ownDirs(c), dir) })
	isFollowed := slices.ContainsFunc(c.Follow, func(address string) bool { return isQuorumAddressOf(in.self, address) })
	isOtherMember := preparedFrom != "" && in.self.ID != c.MyID // on a shared machine, it has a successor of its own
	return isPrepared || isImported || isFollowed && !isOtherMember
}

// competesWith reports whether this ZooKeeper would take one of a Troupe server's client ports, as after an offline
// migration with a copy of its data.
func (in installation) competesWith(c *config.Config) bool {
	isAny := func(host string) bool { return host == "" || membership.IsWildcard(host) }
	for _, own := range clientPortsOf(c) {
		for _, old := range in.clientPorts {
			if old.Port == own.Port && (isAny(old.Address) || isAny(own.Address) || membership.SameHost(old.Address, own.Address)) {
				return true
			}
		}
	}
	return false
}

func isQuorumAddressOf(s membership.Server, address string) bool {
	host, port, _ := net.SplitHostPort(address) // the configuration has been validated
	return slices.ContainsFunc(s.Addresses(), func(a membership.Address) bool {
		return strconv.Itoa(a.QuorumPort) == port && membership.SameHost(a.Host, host)
	})
}
