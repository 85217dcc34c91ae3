// Package recipe provides the four common uses of a coordination server, on Troupe and on Apache ZooKeeper 3.5 or later:
//
//	locks and semaphores     Client.Lock, Client.TryLock, Client.Contenders
//	leader election          Client.Lead, Client.WatchLeader, LeaderLock
//	service discovery        Client.Register, Client.WatchInstances, Client.WatchService
//	live configuration       Client.WatchValue, Client.WatchChildren, Client.WatchTree, Client.WatchChanges
//
// Client.Get, Client.Create, Client.Set, Client.Update and Client.Delete read and write znodes. They retry, and never apply
// a write twice.
//
// A Client reconnects by itself, and opens a new session when its session has expired. If a server is silent for 200 ms,
// it tries the next one as well. Its methods wait during an outage, until their context ends. The commands troupe lock,
// locks, register and mirror are built on this package.
//
// If the servers begin to refuse its credentials, a Client keeps trying them in temporary sessions. Its own session survives
// a refusal that is shorter than its timeout, and expires otherwise. If the servers have lost their data, see ErrOlderData.
//
// # TLS and authentication
//
// The ensemble of "troupe help production" requires a client certificate and a SASL password. This function connects to
// it, given "zk1:2281,zk2:2281,zk3:2281/app" and a directory with three files from that page. The chroot is needed
// because the user app may create znodes only below /app. The znodes that the client creates inherit the ACL of /app.
//
//	func connectSecurely(ctx context.Context, servers, dir string) (*recipe.Client, error) {
//		ca, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
//		if err != nil {
//			return nil, err
//		}
//		roots := x509.NewCertPool()
//		if !roots.AppendCertsFromPEM(ca) {
//			return nil, errors.New("ca.pem has no certificate")
//		}
//		keyAndCertificate := filepath.Join(dir, "client.pem")
//		certificate, err := tls.LoadX509KeyPair(keyAndCertificate, keyAndCertificate)
//		if err != nil {
//			return nil, err
//		}
//		auth, err := os.ReadFile(filepath.Join(dir, "app.auth")) // sasl:app:PASSWORD
//		if err != nil {
//			return nil, err
//		}
//		user, password, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(string(auth)), "sasl:"), ":")
//		return recipe.Connect(ctx, servers,
//			recipe.WithTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}),
//			recipe.WithSASL(user, password))
//	}
//
// Give ctx a deadline: Connect fails at once for a wrong password, but retries after a TLS error.
//
// # The lease
//
// A lock is an ephemeral znode, which the servers delete when its session expires. A holder that is partitioned from
// the ensemble is not told of that, so it has to stop by its own clock. The holder therefore keeps a lease: it knows a
// time at which the leader had heard from it, and the session cannot expire until one session timeout after that time.
// Lock.Context is cancelled when three quarters of the lease have passed, and Lock.Deadline is the end of the lease.
//
// A reply to a read or a ping does not extend the lease, because a follower that is partitioned from the leader still
// answers both. The holder instead sends a multi that checks its znode, which a quorum has to commit. Even that reply
// does not prove that the leader has restarted the session's timeout: followers report their clients' activity
// separately, in Apache ZooKeeper twice per tick. A session timeout is at least two ticks, unless minSessionTimeout
// was lowered, so a report takes at most a quarter of it. A committed renewal thus proves the last ping on the same
// connection that was answered a quarter of a timeout before the renewal was sent, or else the connection's handshake,
// which the leader handles itself. The lease counts from the time at which that ping or handshake was sent.
//
// With a ping every twentieth and a renewal every tenth of the timeout, a holder survives an outage of a third of its
// session timeout. One renewal serves all locks of the session: it checks their znodes in turn, and each lock watches its
// own. No lease protects against a holder that is paused, or whose znode or session an operator removes.
// Only the fencing token does: see Lock.Token.
//
// # Znodes
//
// A contender for a lock is an ephemeral sequential child of the lock's path, named as by Curator's InterProcessMutex:
//
//	_c_<uuid>-lock-<sequence>             a mutex
//	_c_<uuid>-limit<n>-lock-<sequence>    a semaphore with n holders
//
// The uuid lets a contender find its znode after the reply to its create was lost. The data are a JSON object with the
// fields host, pid, label, held and ahead. A contender sets held when it is granted the lock, so the znode's mtime is the time
// of the grant. An anonymous contender that may lack the permission to write has the field readonly, and counts as a holder
// by its position. The znode's czxid is the fencing token.
//
// A contender may hold the lock when fewer contenders than the limit are ahead of it. A waiter lists the queue once, and
// watches as many of its nearest predecessors as the limit says. When one of them leaves, it watches the next. A waiter that
// has died therefore occupies one place until its session expires, and delays nobody otherwise. Nobody is ahead of the holder
// of a mutex, and the holder of a semaphore records in ahead who still may be. So a handover needs no second listing, and costs
// the same for any number of waiters. Only joining the queue costs more as it grows.
//
// A registered instance is an ephemeral child of the service's path, named instance-<host>-<pid>-<random>. Its data
// are the application's. Missing parents of both kinds of znodes are created as containers, which the servers delete
// once they are empty.
package recipe
