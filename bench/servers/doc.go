// Package servers runs coordination servers as local processes: troupe, or Apache ZooKeeper from Debian's packages. The
// subcommands "troupe bench" and "troupe chaos" and the tests start their servers here.
//
// A Server has a directory with its zoo.cfg, its data, and server.log, which has all its output. Its client port stays
// the same when it is restarted, since clients connect to it again. An Ensemble is several servers, each of which can
// be killed and restarted. They run on loopback or, with package mesh, on a network that can be partitioned. Package
// subprocess runs any other program, such as a third-party client.
//
// Callers must end what they have started, with Kill or Stop. If this process ends first, Linux kills its children.
//
// The package sends servers only four-letter words; the ZooKeeper client is in wire/client.
package servers
