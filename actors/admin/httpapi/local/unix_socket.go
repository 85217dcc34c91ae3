package local

import (
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/coalesce"
)

// Peer is the process at the other end of a local connection.
type Peer struct {
	UID      uint32
	sameUser bool // the peer runs as the server's user or as root
	key      key
}

// IsServerOwner reports whether a request comes from the server's own OS user or root, and proves that its sender can read
// the key file in the data directory. Such a process has access to the server's files anyway.
func (p *Peer) IsServerOwner(r *http.Request) bool {
	return p.sameUser && len(p.key) > 0 && hmac.Equal([]byte(r.Header.Get(ownerHeader)), []byte(p.key.proof("owner")))
}

// AnswerChallenge adds the server's proof that it knows the key, if the request has a challenge.
func (p *Peer) AnswerChallenge(w http.ResponseWriter, r *http.Request) {
	if nonce := r.Header.Get(nonceHeader); nonce != "" && len(p.key) > 0 {
		w.Header().Set(proofHeader, p.key.proof("server "+nonce))
	}
}

// Network implements net.Addr.
func (*Peer) Network() string { return "unix" }

func (p *Peer) String() string { return "uid " + strconv.FormatUint(uint64(p.UID), 10) }

// renameInterval is how often a listener checks that the data directory is still the one that its socket is named after.
const renameInterval = 500 * time.Millisecond

// listener identifies the user of each connection.
type listener struct {
	dataDir string
	key     key // created on the first Accept, since the directory may not exist before

	mu     sync.Mutex
	socket *net.UnixListener // replaced only by Accept
	closed bool
}

// Listen opens the Unix socket whose name is derived from dataDir. The socket stops accepting when the process ends.
func Listen(dataDir string) (net.Listener, error) {
	socket, err := listen(dataDir)
	if err != nil {
		return nil, err
	}
	return &listener{socket: socket, dataDir: dataDir}, nil
}

func listen(dataDir string) (*net.UnixListener, error) {
	name, err := socketPath(dataDir, true)
	if err != nil {
		return nil, err
	}
	return net.ListenUnix("unix", &net.UnixAddr{Name: name, Net: "unix"})
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.socket.Addr()
}

// Close implements net.Listener.
func (l *listener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.socket.Close()
}

// followDataDir moves the socket to the name of a data directory that was created or mounted again. A failure is retried.
func (l *listener) followDataDir() {
	if name, err := socketPath(l.dataDir, false); err != nil || l.listensAt(name) {
		return
	}
	socket, err := listen(l.dataDir)
	if err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.socket.SetUnlinkOnClose(false) // the path now names the new socket
		l.socket, socket = socket, l.socket
	}
	_ = socket.Close() // accepted connections stay open
}

// listensAt reports whether clients reach the socket by a name. A socket file, unlike an abstract name, is gone once its
// directory has been renamed or removed.
func (l *listener) listensAt(name string) bool {
	if name != l.Addr().String() {
		return false
	}
	if strings.HasPrefix(name, "@") {
		return true
	}
	_, err := os.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		if err := l.socket.SetDeadline(time.Now().Add(coalesce.Next(renameInterval))); err != nil {
			return nil, err
		}
		c, err := l.socket.AcceptUnix()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			l.followDataDir()
			continue
		}
		if err != nil {
			return nil, err
		}
		l.key, _ = l.key.store(l.dataDir) // if the key cannot be written, this client is not trusted as the owner; the next Accept retries
		if uid, err := peerUID(c); err == nil {
			return &conn{c, &Peer{UID: uid, sameUser: uid == 0 || uid == uint32(os.Getuid()), key: l.key}}, nil
		}
		_ = c.Close() // the peer process has exited
	}
}

// conn is an accepted local connection.
type conn struct {
	*net.UnixConn
	peer *Peer
}

// LocalAddr returns the client's *Peer in place of an address, because net/http passes this value to handlers.
func (c *conn) LocalAddr() net.Addr { return c.peer }

// RemoteAddr returns 127.0.0.1, so that the client is treated like any other program on this machine.
func (c *conn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// Dial connects to the server of a data directory. It fails unless the listener runs as the directory's owner, as root
// or as the caller's own user; in Kubernetes, root owns the volume and the server accesses it by group.
func Dial(ctx context.Context, dataDir string) (net.Conn, error) {
	name, err := socketPath(dataDir, false)
	if err != nil {
		return nil, err
	}
	c, err := (&net.Dialer{}).DialContext(ctx, "unix", name)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(dataDir)
	uid, failed := peerUID(c.(*net.UnixConn))
	if err = errors.Join(err, failed); err == nil &&
		!((isUniqueUID(uid) || canReadKey(dataDir)) && (uid == 0 || uid == info.Sys().(*syscall.Stat_t).Uid || uid == uint32(os.Getuid()))) {
		err = fmt.Errorf("refusing to use the local admin socket: the socket belongs to user %d, who does not own the data directory %s", uid, dataDir)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// canReadKey reports whether this process can read the key file in dataDir, and so can authenticate the server without
// relying on its uid. A missing file counts as readable, since the server creates it on the first connection.
func canReadKey(dataDir string) bool {
	err := unix.Access(keyPath(dataDir), unix.R_OK)
	return err == nil || errors.Is(err, unix.ENOENT) // NewTransport fails if the key is still missing after it has connected
}
