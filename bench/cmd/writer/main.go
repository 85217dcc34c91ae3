// Writer is the client of the Kubernetes end-to-end tests. It runs in a pod.
//
//	writer [flags] write SERVER       creates ten znodes a second, and appends the acknowledged ones to the journal
//	writer [flags] check SERVER...    waits for a new write, then looks for every acknowledged one on each server
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"troupe/actors/security/sasl"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	root           = "/writer"
	requestTimeout = 10 * time.Second
	checkTimeout   = 2 * time.Minute
	interval       = 100 * time.Millisecond
)

var (
	journal = flag.String("journal", "/tmp/acknowledged", "the file with the acknowledged znodes; truncate it after a restore")
	tlsDir  = flag.String("tls", "", "a directory with tls.crt, tls.key and ca.crt")
	user    = flag.String("user", "", "USER:PASSWORD, for SASL")
)

func main() {
	flag.Parse()
	err := errors.New("usage: writer [flags] write|check SERVER")
	if args := flag.Args(); len(args) == 2 && args[0] == "write" {
		err = write(args[1])
	} else if len(args) >= 2 && args[0] == "check" {
		err = check(args[1:])
	}
	if err != nil {
		log.Fatal(err)
	}
}

// dial opens a new session. Unlike resuming a session, that also works after a restore has rolled back the zxid.
func dial(ctx context.Context, server string) (*client.Conn, error) {
	o := client.Options{Servers: []string{server}, SessionTimeout: requestTimeout, ConnectTimeout: 2 * time.Second}
	if name, password, ok := strings.Cut(*user, ":"); ok {
		o.Login = func(string) (client.Login, error) { return sasl.NewDigestClient(name, sasl.Password(password)), nil }
	}
	if *tlsDir != "" {
		certificate, err := tls.LoadX509KeyPair(filepath.Join(*tlsDir, "tls.crt"), filepath.Join(*tlsDir, "tls.key"))
		if err != nil {
			return nil, err
		}
		ca, err := os.ReadFile(filepath.Join(*tlsDir, "ca.crt"))
		if err != nil {
			return nil, err
		}
		settings := &tls.Config{ServerName: "zk", Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
		settings.RootCAs.AppendCertsFromPEM(ca)
		o.TLS = func(string) *tls.Config { return settings }
	}
	return client.Dial(ctx, o)
}

func write(server string) error {
	acknowledged, err := os.OpenFile(*journal, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	var conn *client.Conn
	create := func(name string) (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		if conn == nil {
			conn, err = dial(ctx, server)
			if err != nil {
				return err
			}
		}
		open := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
		if _, err = conn.Create(ctx, root+"/"+name, nil, open, wire.ModePersistent); errors.Is(err, wire.NoNode) {
			_, parent := conn.Create(ctx, root, nil, open, wire.ModePersistent)
			err = errors.Join(err, parent)
		}
		if err != nil {
			conn.Abandon()
			conn = nil
		}
		return err
	}
	for lastError := ""; ; time.Sleep(interval) {
		name := fmt.Sprint(time.Now().UnixMilli())
		if err := create(name); err == nil {
			if _, err := fmt.Fprintln(acknowledged, name); err != nil {
				return err
			}
		} else if err.Error() != lastError {
			lastError = err.Error()
			log.Print(err)
		}
	}
}

// retry calls f until it succeeds or checkTimeout has passed.
func retry(f func() error) error {
	for deadline := time.Now().Add(checkTimeout); ; time.Sleep(2 * interval) {
		if err := f(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func check(servers []string) error {
	began := time.Now().UnixMilli()
	var names []string
	err := retry(func() error {
		text, err := os.ReadFile(*journal)
		names = strings.Fields(string(text[:strings.LastIndexByte(string(text), '\n')+1]))
		if len(names) == 0 || nameToMillis(names[len(names)-1]) < began {
			return errors.Join(errors.New("no write is acknowledged"), err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, server := range servers {
		var have map[string]bool
		if err := retry(func() (err error) { have, err = children(server); return err }); err != nil {
			return fmt.Errorf("%s: %w", server, err)
		}
		for _, name := range names {
			if !have[name] {
				return fmt.Errorf("%s lacks the acknowledged znode %s/%s", server, root, name)
			}
		}
	}
	var pause, from int64
	for i := 1; i < len(names); i++ {
		if gap := nameToMillis(names[i]) - nameToMillis(names[i-1]); gap > pause {
			pause, from = gap, nameToMillis(names[i-1])
		}
	}
	fmt.Printf("%d acknowledged writes on %d servers; longest pause %d ms, from %s\n", len(names), len(servers), pause,
		time.UnixMilli(from).UTC().Format(time.TimeOnly))
	return nil
}

// nameToMillis parses a znode's name, which is the Unix time in milliseconds at which the znode was written.
func nameToMillis(name string) (t int64) {
	_, _ = fmt.Sscan(name, &t) // cannot fail: this program formatted the name as a number
	return t
}

func children(server string) (map[string]bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	conn, err := dial(ctx, server)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	if err := conn.Sync(ctx, "/"); err != nil {
		return nil, err
	}
	names, _, err := conn.Children(ctx, root, false)
	if err != nil && !errors.Is(err, wire.NoNode) {
		return nil, err
	}
	have := map[string]bool{}
	for _, name := range names {
		have[name] = true
	}
	return have, nil
}
