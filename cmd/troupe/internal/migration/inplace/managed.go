package inplace

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/fileid"
)

// A migration on the same machines needs a ZooKeeper that restarts with the prepared file. One that gets a new file from an
// agent does not, and one inside another program has no flags to read. More restarts do not help, so these messages name
// the methods that do.

const otherMethods = "migrate offline, with a copy of ZooKeeper's file ('troupe help migration'), " +
	"or to new machines (see Migrate to new machines in 'troupe help live-migration')"

const ifGenerated = "If an agent such as Cloudera Manager writes ZooKeeper's file at each start, this method cannot work: " + otherMethods

// generatedPath matches a file that lasts for one run: one in Cloudera Manager's numbered directories, or any below /run.
var generatedPath = regexp.MustCompile(`/process/\d+-[^/]+/|^(/var)?/run/`)

func checkNotGenerated(path string) error {
	if generatedPath.MatchString(path) || generatedPath.MatchString(realPath(path)) {
		return fmt.Errorf("%s lasts only until ZooKeeper's next start, for which an agent writes a new file, so it cannot be prepared: %s", path, otherMethods)
	}
	return nil
}

// whyNoProcess explains why no ZooKeeper process runs with a zoo.cfg that has these settings.
func whyNoProcess(ctx context.Context, path string, all settings) error {
	for _, b := range all.clientBindings() {
		if other, found := serverListeningOn(b.Port); found && !fileid.Same(other.ConfigPath, path) {
			if err := checkNotGenerated(other.ConfigPath); err != nil {
				return fmt.Errorf("ZooKeeper does not run with %s: %w", path, err)
			}
			return fmt.Errorf("the ZooKeeper on port %d runs with %s, and not with %s: give that file to --prepare. %s", b.Port, other.ConfigPath, path, ifGenerated)
		}
		host := b.Address
		if membership.IsWildcard(host) {
			host = "127.0.0.1"
		}
		if answer := apache.AskServer(ctx, nil, address(host, b.Port), false); answer.Mode != "" && !answer.IsTroupe {
			return fmt.Errorf("a ZooKeeper serves on port %d, but its JVM flags cannot be read, because it is no visible process of its own. "+
				"If it is embedded in another program, such as NiFi, or runs in a container, %s. "+
				"Otherwise run this command as root", b.Port, otherMethods)
		}
	}
	return fmt.Errorf("cannot read ZooKeeper's JVM flags, because no visible process runs with %s. %s: "+
		"stop any Troupe that has its port, restart ZooKeeper, and run this command on its machine, as root. "+
		"If ZooKeeper is embedded in another program, or gets a new file from an agent at each start, %s", path, flagsMatter, otherMethods)
}

// clientBindings returns the client ports of a server with these settings, as far as they say.
func (all settings) clientBindings() (bindings []config.Binding) {
	for _, key := range []string{"clientPort", "secureClientPort"} {
		var port int
		if _, err := fmt.Sscan(all.value(key), &port); err == nil {
			bindings = append(bindings, config.Binding{Address: all.value(key + "Address"), Port: port})
		}
	}
	own := oldServer{settings: all}
	isMember := own.readMembers() == nil // otherwise any line may be its own
	for _, s := range own.members {
		if s.ClientPort != 0 && (s.ID == own.id || !isMember) {
			bindings = append(bindings, config.Binding{Address: s.ClientAddress, Port: s.ClientPort})
		}
	}
	return bindings
}

func serverListeningOn(port int) (zkprocess.Server, bool) {
	all := zkprocess.Servers()
	if i := slices.IndexFunc(all, func(s zkprocess.Server) bool { return ports.IsListening(s.PID, port) }); i >= 0 {
		return all[i], true
	}
	return zkprocess.Server{}, false
}

// otherOldConfig returns the file of a ZooKeeper that has the client port in place of the prepared one, or "".
func (r *record) otherOldConfig(ctx context.Context, c *config.Config) string {
	if _, runs := zkprocess.Find(r.OldConfig); runs {
		return ""
	}
	host, port := daemon.ClientAddress(c)
	other, found := serverListeningOn(port)
	if !found {
		return ""
	}
	// Another member on this machine may have the same port at another address.
	if answer := apache.AskServer(ctx, c, address(host, port), c.Secure.Only); answer.Mode == "" || answer.IsTroupe {
		return ""
	}
	return other.ConfigPath
}
