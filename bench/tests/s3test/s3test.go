// Package s3test runs a real S3 server for tests: SeaweedFS, with every listener on loopback. The first use installs it from
// conda-forge into the user's cache, which needs micromamba.
package s3test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// version is pinned, because earlier SeaweedFS versions let several conditional writes of one object succeed.
const version = "4.18"

// The bucket that a Server has, and the credentials for it.
const (
	Bucket    = "backups"
	AccessKey = "TESTACCESSKEY0123456"
	SecretKey = "test-secret-key-0123456789"
)

var installed = sync.OnceValues(func() (string, error) { return servertest.InstallFromCondaForge("seaweedfs", version, "weed") })

// Server is a running S3 server.
type Server struct {
	URL    string
	client *s3.Client
}

// Start starts an S3 server that is stopped when the test ends. It is meant for tests that run only with TROUPE_LONG.
func Start(t testing.TB) *Server {
	t.Helper()
	servertest.SkipUnlessLong(t)
	program, err := installed()
	servertest.RequireDependency(t, err)
	listeners := []string{"s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc"}
	ports, err := servers.ReserveFreePorts(len(listeners))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	dir := t.TempDir()
	users := fmt.Sprintf(`{"identities":[{"name":"test","credentials":[{"accessKey":%q,"secretKey":%q}],"actions":["Admin","Read","Write","List"]}]}`,
		AccessKey, SecretKey)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "users.json"), []byte(users), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command(program, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.peers=none", "-master.telemetry=false",
		"-master.volumeSizeLimitMB=1024", "-volume.max=30", "-volume.minFreeSpace=100MiB", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=users.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock")
	for i, name := range listeners {
		cmd.Args = append(cmd.Args, fmt.Sprintf("-%s=%d", name, ports[i]))
	}
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = dir, log, log, []string{"HOME=" + dir, "TMPDIR=" + dir}
	child, err := subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // the process may have exited already
		<-child.Exited()
		for _, port := range ports { // SeaweedFS creates these sockets in /tmp, ignoring TMPDIR
			left, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweedfs-*-%d.sock", port))
			for _, socket := range left {
				_ = os.Remove(socket)
			}
		}
	})
	s := &Server{URL: fmt.Sprintf("http://127.0.0.1:%d", ports[0])}
	s.client = s3.New(s3.Options{BaseEndpoint: &s.URL, UsePathStyle: true, Region: "us-east-1", Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider(AccessKey, SecretKey, ""), HTTPClient: &http.Client{Transport: &http.Transport{}}})
	if err := s.await(t.Context(), child.Exited()); err != nil {
		text, _ := os.ReadFile(log.Name())
		t.Fatalf("SeaweedFS does not serve: %v\n%s", err, text[max(0, len(text)-4000):])
	}
	return s
}

// await waits until the bucket exists and can be written.
func (s *Server) await(ctx context.Context, exited <-chan struct{}) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		_, err := s.client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: new(Bucket)})
		if err == nil || strings.Contains(err.Error(), "BucketAlready") {
			if err = s.put(ctx, "ready", []byte("ready")); err == nil {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return err
		case <-exited:
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (s *Server) put(ctx context.Context, key string, content []byte, options ...func(*s3.Options)) error {
	_, err := s.client.PutObject(ctx, &s3.PutObjectInput{Bucket: new(Bucket), Key: &key, Body: bytes.NewReader(content)}, options...)
	return err
}

// Put writes an object.
func (s *Server) Put(t testing.TB, key string, content []byte) {
	t.Helper()
	// SeaweedFS answers some of many concurrent writes with status 500, after which S3's clients try again.
	withRetries := func(o *s3.Options) { o.Retryer = retry.AddWithMaxAttempts(retry.NewStandard(), 6) }
	if err := s.put(t.Context(), key, content, withRetries); err != nil {
		t.Fatal(err)
	}
}

// Get reads an object.
func (s *Server) Get(t testing.TB, key string) []byte {
	t.Helper()
	o, err := s.client.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new(Bucket), Key: &key})
	if err != nil {
		t.Fatal(err)
	}
	defer o.Body.Close()
	content, err := io.ReadAll(o.Body)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Sizes returns the sizes of the objects below a prefix, by key.
func (s *Server) Sizes(t testing.TB, prefix string) map[string]int64 {
	t.Helper()
	sizes := map[string]int64{}
	for pages := s3.NewListObjectsV2Paginator(s.client, &s3.ListObjectsV2Input{Bucket: new(Bucket), Prefix: &prefix}); pages.HasMorePages(); {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range page.Contents {
			sizes[*o.Key] = *o.Size
		}
	}
	return sizes
}

// Env returns the environment variables of a client that reaches the server at a URL, which may be that of a proxy. They
// keep the user's own AWS settings out.
func Env(url string) []string {
	return []string{"AWS_ENDPOINT_URL=" + url, "AWS_ENDPOINT_URL_S3=" + url, "AWS_ACCESS_KEY_ID=" + AccessKey,
		"AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_SESSION_TOKEN=", "AWS_REGION=us-east-1", "AWS_PROFILE=",
		"AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull, "AWS_EC2_METADATA_DISABLED=true"}
}
