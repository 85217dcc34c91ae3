package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"go.yaml.in/yaml/v3"
)

// The media types of a Helm chart in an OCI registry.
const (
	chartConfigType  = "application/vnd.cncf.helm.config.v1+json"
	chartContentType = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
)

var withCredentials = remote.WithAuthFromKeychain(authn.DefaultKeychain)

// checkPublishable finds the mistakes that would publish a wrong release, or fail only after the long build.
func (r *release) checkPublishable(tag string, platforms []string) error {
	if tag == "" {
		return errors.New("-registry needs -tag, so that only a tagged commit is published")
	}
	if tag != "v"+r.version {
		return fmt.Errorf("the tag is %s, but the source has the version %s: want the tag v%[2]s, or another Number in %s", tag, r.version, versionFile)
	}
	if _, err := run("git", "-C", r.root, "describe", "--tags", "--exact-match", "--match", tag); err != nil {
		return fmt.Errorf("the last commit does not have the tag %s: %w", tag, err)
	}
	changelog, err := os.ReadFile(filepath.Join(r.root, manualDir, "changelog.md"))
	if err != nil {
		return err
	}
	if !bytes.Contains(changelog, []byte("\n## "+r.version+"\n")) {
		return fmt.Errorf("changelog.md has no section %s", r.version)
	}
	if !r.hasLicense() {
		fmt.Fprintln(os.Stderr, "release: warning: the project has no license; set-project applies one")
	}
	if r.registry == "" {
		return nil
	}
	if len(imageArchitectures(platforms)) == 0 {
		return errors.New("-registry needs a Linux platform, for the image")
	}
	for _, repository := range []string{imageRepository, chartRepository} {
		target, err := r.target(repository)
		if err == nil {
			err = remote.CheckPushPermission(target, authn.DefaultKeychain, http.DefaultTransport)
		}
		if err != nil {
			return fmt.Errorf("cannot push to -registry %s: %w", r.registry, err)
		}
	}
	return nil
}

// The repositories below -registry. Helm requires that a chart's repository ends with the chart's name.
const (
	imageRepository = "troupe"
	chartRepository = "charts/troupe"
)

func (r *release) target(repository string) (name.Tag, error) {
	return name.NewTag(r.registry+"/"+repository+":"+r.version, name.StrictValidation)
}

func imageArchitectures(platforms []string) (all []string) {
	for _, platform := range platforms {
		if arch, ok := strings.CutPrefix(platform, "linux/"); ok {
			all = append(all, arch)
		}
	}
	return all
}

// push uploads the images, and then the chart that refers to them.
func (r *release) push(platforms []string) error {
	for _, suffix := range []string{"", staticSuffix} {
		if err := r.pushImage(imageArchitectures(platforms), suffix); err != nil {
			return fmt.Errorf("pushing the image %s%s: %w", r.version, suffix, err)
		}
	}
	if err := r.pushChart(); err != nil {
		return fmt.Errorf("pushing the chart: %w", err)
	}
	return nil
}

// pushImage uploads the images of all architectures under one tag.
func (r *release) pushImage(architectures []string, suffix string) error {
	index := mutate.IndexMediaType(empty.Index, types.DockerManifestList)
	for _, arch := range architectures {
		image, err := tarball.ImageFromPath(filepath.Join(r.out, r.imageFile(arch, suffix)), nil)
		if err != nil {
			return err
		}
		platform := &v1.Platform{OS: "linux", Architecture: arch}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: platform}})
	}
	target, err := r.target(imageRepository)
	if err != nil {
		return err
	}
	target = target.Tag(r.version + suffix)
	if err := remote.WriteIndex(target, index, withCredentials); err != nil {
		return err
	}
	fmt.Println(target)
	return nil
}

// pushChart uploads the chart as 'helm push' does: the archive is the only layer, and Chart.yaml is the configuration.
func (r *release) pushChart() error {
	archive, err := os.ReadFile(filepath.Join(r.out, r.chartFile()))
	if err != nil {
		return err
	}
	metadata, err := r.chartMetadata()
	if err != nil {
		return err
	}
	target, err := r.target(chartRepository)
	if err != nil {
		return err
	}
	config, err := pushBlob(target.Repository, static.NewLayer(metadata, chartConfigType))
	if err != nil {
		return err
	}
	content, err := pushBlob(target.Repository, static.NewLayer(archive, chartContentType))
	if err != nil {
		return err
	}
	manifest := v1.Manifest{SchemaVersion: 2, MediaType: types.OCIManifestSchema1, Config: *config, Layers: []v1.Descriptor{*content}}
	if err := remote.Put(target, artifact{manifest}, withCredentials); err != nil {
		return err
	}
	fmt.Println("oci://" + target.String())
	return nil
}

// chartMetadata returns the release's Chart.yaml as JSON.
func (r *release) chartMetadata() ([]byte, error) {
	var text bytes.Buffer
	if err := r.versioned(&text, filepath.Join("chart", "Chart.yaml")); err != nil {
		return nil, err
	}
	var metadata map[string]any
	if err := yaml.Unmarshal(text.Bytes(), &metadata); err != nil {
		return nil, err
	}
	return json.Marshal(metadata)
}

func pushBlob(repository name.Repository, blob v1.Layer) (*v1.Descriptor, error) {
	if err := remote.WriteLayer(repository, blob, withCredentials); err != nil {
		return nil, err
	}
	return partial.Descriptor(blob)
}

// artifact is an OCI manifest in the form that remote.Put takes.
type artifact struct{ manifest v1.Manifest }

func (a artifact) RawManifest() ([]byte, error) { return json.Marshal(a.manifest) }

func (a artifact) MediaType() (types.MediaType, error) { return a.manifest.MediaType, nil }
