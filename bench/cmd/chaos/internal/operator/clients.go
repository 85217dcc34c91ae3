package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"troupe/actors/sys/thread"
	"troupe/bench/chaos"
	"troupe/bench/clients"
	"troupe/bench/internal/history"
	"troupe/wire"
	"troupe/wire/client"
)

// The application's user, for SASL and for the digest scheme.
const (
	AppUser     = "app"
	AppPassword = "app-password"
)

// DialAs opens a session with credentials of the digest scheme.
func DialAs(ctx context.Context, credentials string, addrs ...string) (*client.Conn, error) {
	return client.Dial(ctx, client.Options{Servers: addrs, SessionTimeout: history.SessionTimeout, MaxFrame: 16 << 20,
		Auth: []wire.Auth{{Scheme: "digest", Auth: []byte(credentials)}}})
}

// CloseSession ends a session, even if ctx has ended.
func CloseSession(ctx context.Context, session interface{ Close(context.Context) error }) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = session.Close(ctx) // a session that a fault keeps from closing expires
}

// DeleteSubtree deletes a znode and its descendants, if it exists.
func DeleteSubtree(ctx context.Context, conn *client.Conn, root string) error {
	if err := conn.Sync(ctx, "/"); err != nil {
		return err
	}
	if _, _, err := conn.GetACL(ctx, root); errors.Is(err, wire.NoNode) {
		return nil
	}
	tree, err := clients.ReadTree(ctx, conn, root)
	if err != nil {
		return err
	}
	var deletes []wire.Request
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(tree))) {
		deletes = append(deletes, &wire.Delete{Path: path, Version: client.AnyVersion})
	}
	for batch := range slices.Chunk(deletes, 500) {
		if _, err := conn.Multi(ctx, batch...); err != nil {
			return fmt.Errorf("delete %s: %w", root, err)
		}
	}
	return nil
}

func AdminRequest(ctx context.Context, browser *http.Client, method, path, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, "http://127.0.0.1:8080"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "digest "+chaos.Superuser)
	response, err := browser.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, text)
	}
	return err
}

// TransportOn returns a transport that connects from a machine, because an admin server listens on its loopback address.
func TransportOn(enterMachine func() error) *http.Transport {
	return &http.Transport{DialContext: func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = thread.RunOnLockedThread(func() (err error) {
			if err := enterMachine(); err != nil {
				return err
			}
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}}
}
