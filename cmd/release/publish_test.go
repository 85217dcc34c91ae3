package main

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

var registryUser = &authn.Basic{Username: "owner", Password: "secret"}

// startRegistry starts an OCI registry that admits only registryUser, and returns its address.
func startRegistry(t *testing.T) string {
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != registryUser.Username || password != registryUser.Password {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// dockerLogin returns the environment of a user who has run 'docker login' with a password.
func dockerLogin(t *testing.T, host, password string) []string {
	dir := t.TempDir()
	mustWrite(t, filepath.Join(dir, "config.json"), `{"auths": {"`+host+`": {"username": "owner", "password": "`+password+`"}}}`)
	return []string{"DOCKER_CONFIG=" + dir}
}

// pull returns an image or a chart from the registry.
func pull(t *testing.T, reference string) v1.Image {
	t.Helper()
	tag, err := name.NewTag(reference)
	if err != nil {
		t.Fatal(err)
	}
	image, err := remote.Image(tag, remote.WithAuth(registryUser), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: runtime.GOARCH}))
	if err != nil {
		t.Fatal(err)
	}
	return image
}

func TestPublish_PushesTheImageAndTheChartOfATag(t *testing.T) {
	root, host := cloneOfLastCommit(t), startRegistry(t)
	version, err := versionOf(root)
	if err != nil {
		t.Fatal(err)
	}
	program, tag, to := filepath.Join(t.TempDir(), "release"), "v"+version, host+"/owner"
	output(t, exec.Command("go", "build", "-o", program, "."))
	publish := func(password string, args ...string) *exec.Cmd {
		return commandIn(root, dockerLogin(t, host, password), program, append([]string{"-only", "linux/" + runtime.GOARCH}, args...)...)
	}
	refused := func(cmd *exec.Cmd, want string) {
		t.Helper()
		if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), want) || strings.Contains(string(out), "building") {
			t.Errorf("%v: %v, output %s; want %q before anything is built", cmd.Args[1:], err, out, want)
		}
	}
	output(t, commandIn(root, nil, "git", "tag", "--force", tag, "HEAD~"))
	refused(publish("secret", "-tag", tag), "does not have the tag")
	output(t, commandIn(root, nil, "git", "tag", "--force", tag))
	refused(publish("secret", "-tag", "v99.0.0"), "the source has the version "+version)
	refused(publish("secret", "-registry", to), "needs -tag")
	refused(publish("wrong", "-tag", tag, "-registry", to), "cannot push")
	refused(publish("secret", "-tag", tag, "-registry", host+"/Owner"), "cannot push")

	output(t, publish("secret", "-tag", tag, "-registry", to))
	reference := to + "/troupe:" + version
	for _, suffix := range []string{"", staticSuffix} {
		if err := validate.Image(pull(t, reference+suffix)); err != nil {
			t.Errorf("the pushed image %s%s is invalid: %v", reference, suffix, err)
		}
	}
	prefix := filepath.Join(root, "dist", "troupe-"+version)
	for _, file := range []string{prefix + "-compose.yaml", prefix + "-kubernetes.yaml"} {
		if !strings.Contains(mustRead(t, file), "image: "+reference+"\n") {
			t.Errorf("%s does not name the image %s", file, reference)
		}
	}
	if metadata := output(t, exec.Command("tar", "-xzOf", prefix+"-chart.tgz", "troupe/Chart.yaml")); !strings.Contains(metadata, to) {
		t.Errorf("Chart.yaml does not name the registry %s:\n%s", to, metadata)
	}
	chart, err := pull(t, to+"/charts/troupe:"+version).Manifest()
	if err != nil {
		t.Fatal(err)
	}
	if len(chart.Layers) != 1 || !strings.Contains(mustRead(t, root, "dist", "SHA256SUMS"), chart.Layers[0].Digest.Hex+"  troupe-"+version+"-chart.tgz") {
		t.Errorf("the pushed chart has the layers %v, want the chart of SHA256SUMS", chart.Layers)
	}
}
