package recipe_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"troupe/wire/recipe"
)

func connectSecurely(ctx context.Context, servers, dir string) (*recipe.Client, error) {
	ca, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, errors.New("ca.pem has no certificate")
	}
	keyAndCertificate := filepath.Join(dir, "client.pem")
	certificate, err := tls.LoadX509KeyPair(keyAndCertificate, keyAndCertificate)
	if err != nil {
		return nil, err
	}
	auth, err := os.ReadFile(filepath.Join(dir, "app.auth")) // sasl:app:PASSWORD
	if err != nil {
		return nil, err
	}
	user, password, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(string(auth)), "sasl:"), ":")
	return recipe.Connect(ctx, servers,
		recipe.WithTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}),
		recipe.WithSASL(user, password))
}

// The servers require a client certificate and a SASL password, as those of "troupe help production" do.
func ExampleWithSASL() {
	servers, dir, stop := startSecureServer()
	defer stop()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	client, err := connectSecurely(ctx, servers+"/app", dir) // the user may create nothing outside its chroot
	check(err)
	defer client.Close(ctx)
	lock, err := client.Lock(ctx, "/locks/backup")
	check(err)
	conn, err := client.Conn(ctx)
	check(err)
	acl, _, err := conn.GetACL(ctx, "/locks/backup")
	check(err)
	fmt.Println(acl[0].ID.Scheme, acl[0].ID.ID)
	check(lock.Unlock(ctx))
	// Output: sasl app
}
