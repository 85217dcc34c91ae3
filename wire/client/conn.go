package client

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/internal/stagger"
)

// Conn is one TCP connection with its session. Its methods may be called from any goroutine.
type Conn struct {
	API
	socket          net.Conn
	server          string
	opts            Options
	connectResponse wire.ConnectResponse
	timeout         time.Duration
	saslUser        string // "" unless the client has authenticated with a password

	lastZxid atomic.Uint64
	wake     chan struct{} // tells the writer goroutine that there are frames to send
	done     chan struct{} // closed once the connection has ended and all pending calls have completed

	mu          sync.Mutex
	out         *wire.Encoder // frames not written yet
	spareBuffer *wire.Encoder // the second write buffer; nil while it is being written to the socket
	writing     bool          // a goroutine is writing to the socket
	reading     bool          // the reader goroutine is handling replies, and will wake the writer goroutine afterwards
	xid         wire.Xid
	pending     callQueue // calls that are answered in order
	outOfOrder  []call    // calls with special xids, whose replies may come out of order
	lostErr     error     // why the connection has ended; nil while it is open

	// spareWaiter saves the allocations of a synchronous call. A global pool would pass channels into and out of the
	// bubbles of testing/synctest, which is fatal.
	spareWaiter atomic.Pointer[waiter]
}

// Dial connects to the first of opts.Servers that answers, and creates or resumes a session. It returns
// ErrSessionExpired if the session to resume has expired, and ErrLogin if authentication fails. A session is worth trying
// the other servers after that, because one may have outdated credentials. Before you resume it again, see CheckLogin.
func Dial(ctx context.Context, opts Options) (*Conn, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	if opts.overlapsAttempts() {
		return dialOverlapping(ctx, opts)
	}
	var failures []error
	for _, server := range opts.Servers {
		c, err := dialOne(ctx, server, opts)
		if err == nil {
			c.start()
			return c, nil
		}
		failures = append(failures, fmt.Errorf("connect to %s: %w", server, err))
		newSessionRefused := opts.Session == 0 && errors.Is(err, ErrLogin)
		if errors.Is(err, ErrSessionExpired) || newSessionRefused || ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(failures...)
}

func dialOverlapping(ctx context.Context, opts Options) (*Conn, error) {
	var failures []error
	// Each attempt ends with ctx, and says which server it was waiting for.
	c, _, ok := stagger.Race[*Conn]{
		Servers: len(opts.Servers),
		Delay:   opts.FallbackDelay,
		Try: func(server, _ int) (*Conn, error) {
			c, err := dialOne(ctx, opts.Servers[server], opts)
			if err == nil {
				c.start()
			}
			return c, err
		},
		Failed: func(server int, err error) bool {
			failures = append(failures, fmt.Errorf("connect to %s: %w", opts.Servers[server], err))
			return errors.Is(err, ErrLogin) || ctx.Err() != nil
		},
		Discard: func(c *Conn) {
			closing, cancel := context.WithTimeout(context.Background(), opts.ConnectTimeout)
			defer cancel()
			_ = c.Close(closing) // the session is empty, and may as well expire
		},
	}.Run(context.WithoutCancel(ctx))
	if !ok {
		return nil, errors.Join(failures...)
	}
	return c, nil
}

func dialOne(ctx context.Context, server string, opts Options) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, opts.ConnectTimeout)
	defer cancel()
	socket, err := opts.Dial(ctx, server)
	if err != nil {
		return nil, err
	}
	raw := socket
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	if opts.TLS != nil {
		socket, err = startTLS(ctx, socket, server, opts.TLS)
		if err != nil {
			return nil, err
		}
	}
	hello, saslUser, err := openSession(socket, server, opts)
	if err == nil && !stop() {
		err = ctx.Err()
	}
	if err != nil {
		socket.Close()
		return nil, err
	}
	c := &Conn{socket: socket, server: server, opts: opts, connectResponse: *hello, saslUser: saslUser,
		timeout: time.Duration(hello.Timeout) * time.Millisecond,
		wake:    make(chan struct{}, 1), done: make(chan struct{}),
		out: wire.NewEncoder(nil), spareBuffer: wire.NewEncoder(nil)}
	c.API = API{c}
	c.lastZxid.Store(uint64(opts.LastZxidSeen))
	return c, nil
}

// startTLS performs the TLS handshake on a socket, and closes the socket if that fails.
func startTLS(ctx context.Context, socket net.Conn, server string, settings func(host string) *tls.Config) (net.Conn, error) {
	host, _, err := net.SplitHostPort(server)
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	config := settings(host)
	if config != nil && config.ServerName == "" && !config.InsecureSkipVerify { // as tls.Dial does
		config = config.Clone()
		config.ServerName = host
	}
	c := tls.Client(&tlsTransport{Conn: socket, in: socket}, config)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = socket.Close() // the handshake error is the one to report
		if errors.Is(err, io.EOF) || errors.As(err, new(tls.RecordHeaderError)) {
			return nil, fmt.Errorf("TLS: %w; does this port speak TLS?", err)
		}
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return c, nil
}

// openSession creates or resumes the session, and authenticates. It also returns the user of a SASL password.
func openSession(socket net.Conn, server string, opts Options) (hello *wire.ConnectResponse, saslUser string, err error) {
	var login Login
	if opts.Login != nil { // before the handshake, so that a client without a Kerberos ticket does not renew its session
		if login, err = opts.Login(server); err != nil {
			return nil, "", fmt.Errorf("log in: %w", err)
		}
	}
	hello, err = handshake(socket, opts)
	if err != nil {
		return nil, "", err
	}
	if login != nil {
		saslUser, err = authenticate(socket, login)
	}
	if err == nil {
		err = addAuth(socket, opts.Auth)
	}
	if err != nil {
		return nil, "", loginError{err}
	}
	return hello, saslUser, nil
}

// handshake sends the connect request and reads its answer.
func handshake(socket net.Conn, opts Options) (*wire.ConnectResponse, error) {
	password := opts.Password
	if password == nil {
		password = make([]byte, wire.PasswordSize)
	}
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{LastZxidSeen: opts.LastZxidSeen,
		Timeout: int32(opts.SessionTimeout.Milliseconds()), Session: opts.Session,
		Password: password, ReadOnly: opts.ReadOnly, HasReadOnly: !opts.OldHello})
	if _, err := socket.Write(e.Bytes()); err != nil {
		return nil, err
	}
	const longest = 1 << 10
	frame, err := readAnswer(socket, "connect", longest)
	if err != nil {
		return nil, err
	}
	hello, err := wire.DecodeConnectResponse(frame)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	if hello.Session == 0 || hello.Timeout <= 0 {
		return nil, ErrSessionExpired
	}
	return hello, nil
}

// readAnswer reads exactly one frame of at most maxSize bytes, without buffering ahead. requestName is for error messages.
func readAnswer(socket io.Reader, requestName string, maxSize uint32) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(socket, size[:]); err != nil {
		return nil, fmt.Errorf("no answer to %s: %w", requestName, err)
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > maxSize {
		return nil, fmt.Errorf("%w: the server's answer to %s has an invalid length of %d bytes", ErrProtocol, requestName, n)
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(socket, frame); err != nil {
		return nil, fmt.Errorf("no answer to %s: %w", requestName, err)
	}
	return frame, nil
}

func (c *Conn) start() {
	go c.read()
	go c.flush()
	go c.ping()
}

// Server returns the server's address.
func (c *Conn) Server() string { return c.server }

// LocalAddr returns the local address of the TCP connection.
func (c *Conn) LocalAddr() net.Addr { return c.socket.LocalAddr() }

// SessionID returns the session's id.
func (c *Conn) SessionID() wire.SessionID { return c.connectResponse.Session }

// Password returns the password that resumes the session, together with its id.
func (c *Conn) Password() []byte { return c.connectResponse.Password }

// SessionTimeout returns the timeout that the server granted.
func (c *Conn) SessionTimeout() time.Duration { return c.timeout }

// ReadOnly reports whether the server serves reads only.
func (c *Conn) ReadOnly() bool { return c.connectResponse.ReadOnly }

// LastZxid returns the highest zxid in any reply so far.
func (c *Conn) LastZxid() wire.Zxid { return wire.Zxid(c.lastZxid.Load()) }

// Done returns a channel that is closed once the connection has ended and all pending calls have completed.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Err returns the reason why the connection has ended; nil while it is open.
func (c *Conn) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lostErr
}

// Close ends the session, which removes its ephemerals, and the connection. If the server does not
// confirm that, Close returns an error: the session may then live until it times out.
func (c *Conn) Close(ctx context.Context) error {
	_, err := c.call(ctx, &wire.CloseSession{}, "")
	c.Abandon()
	return err
}

// Abandon closes the connection without closing the session, which then times out as if the client had crashed.
func (c *Conn) Abandon() {
	c.fail(ErrClosed)
	<-c.done
}

// fail closes the connection, and records the reason unless there is one already. Closing the socket wakes the reader
// goroutine, which fails all pending calls.
func (c *Conn) fail(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failLocked(reason)
}

func (c *Conn) failLocked(reason error) {
	if c.lostErr != nil {
		return
	}
	c.lostErr = reason
	// Ignore the error: the connection is being abandoned anyway.
	_ = c.socket.Close()
}

// ping sends pings periodically to keep the session alive. The replies also keep the read deadline from expiring.
func (c *Conn) ping() {
	ticker := time.NewTicker(max(c.timeout/3, time.Millisecond))
	defer ticker.Stop()
	for {
		select {
		case <-c.done:
			return
		case <-ticker.C:
			// A ping that cannot be sent means that the connection has ended.
			_ = c.submit(&wire.Ping{}, func(Reply) {}, true)
		}
	}
}
