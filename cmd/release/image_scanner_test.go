//go:build linux

package main

import (
	"encoding/json"
	"maps"
	"os/exec"
	"slices"
	"testing"

	"troupe/bench/tests/servertest"
)

// sourcePackage is what Trivy looks up in Debian's advisories.
type sourcePackage struct {
	SrcName, SrcVersion, SrcRelease string
	SrcEpoch                        int
}

// scan returns the Debian packages and the Go binaries that Trivy finds. Its license scanner lists them without a database.
func scan(t *testing.T, args ...string) (sources map[string]sourcePackage, binaries []string) {
	t.Helper()
	trivy, err := servertest.InstallFromCondaForge("trivy", "0.70.0", "trivy")
	servertest.RequireDependency(t, err)
	cmd := exec.Command(trivy, append(args, "--scanners=license", "--list-all-pkgs", "--format=json", "--cache-dir="+t.TempDir(),
		"--offline-scan", "--skip-version-check", "--disable-telemetry")...)
	var report struct {
		Results []struct {
			Target, Type string
			Packages     []struct {
				Name string
				sourcePackage
			}
		}
	}
	if err := json.Unmarshal([]byte(output(t, cmd)), &report); err != nil {
		t.Fatal(err)
	}
	sources = map[string]sourcePackage{}
	for _, result := range report.Results {
		switch result.Type {
		case "gobinary":
			binaries = append(binaries, result.Target)
		case "debian":
			for _, p := range result.Packages {
				sources[p.Name] = p.sourcePackage
			}
		}
	}
	slices.Sort(binaries)
	return sources, binaries
}

func TestImageArchives_TrivyFindsTheSamePackagesAsInTheSBOM(t *testing.T) {
	servertest.SkipUnlessLong(t)
	inImage, binaries := scan(t, "image", "--input", released(t, "*-image-*.tar"))
	if want := []string{"usr/bin/keytool", "usr/bin/troupe"}; !slices.Equal(binaries, want) {
		t.Errorf("the Go binaries that no package owns are %q, want %q", binaries, want)
	}
	inSBOM, _ := scan(t, "sbom", released(t, "*-image-*.cdx.json"))
	if inImage["libc6"].SrcName != "glibc" || !maps.Equal(inSBOM, inImage) {
		t.Errorf("the source packages in the SBOM are\n%v\nwant those in the image, with glibc:\n%v", inSBOM, inImage)
	}
}
