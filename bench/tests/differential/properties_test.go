//go:build integration

package differential

import (
	"archive/zip"
	"encoding/binary"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/bench/tests/servertest"
)

// harmlessProperties are the names in ZooKeeper's jar that config.Keys lacks, with the reason why they need no key.
var harmlessProperties = map[string]string{
	"com.sun.security.onlyCheckRevocationOfEECert": "in the JVM's java.security; Troupe checks the whole chain",
	"ocsp.enable": "in the JVM's java.security, which is not part of a server's configuration",
	"jdk.tls.rejectClientInitiatedRenegotiation":                  "Go's TLS server never renegotiates",
	"org.apache.zookeeper.server.auth.X509AuthenticationProvider": "a class name",
	"configuration": "not a setting",
	"version":       "not a setting",
}

func TestProperties_OfNewestApacheAreImplementedRefusedOrHarmless(t *testing.T) {
	t.Parallel()
	names := propertiesInJar(t, servertest.NewestApacheVersion)
	for _, sample := range []string{"ssl.server.trustStore.location", "ssl.quorum.client.keyStore.passwordPath", "superUser", "secureClientPort"} {
		if !names[sample] {
			t.Fatalf("found %d properties, but not %s: does the jar build their names in another way?", len(names), sample)
		}
	}
	matches := func(pattern, name string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return name == pattern || isPrefix && strings.HasPrefix(name, prefix)
	}
	keys := config.Keys()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		// An ignored key is on the list of harmless ones that the manual prints, with its reason.
		known := slices.ContainsFunc(keys, func(k config.Key) bool { return matches(k.Name, name) })
		_, listed := harmlessProperties[name]
		if known == listed {
			t.Errorf("%s: in config.Keys: %t, in harmlessProperties: %t; want it in one of them", name, known, listed)
		}
	}
}

var (
	prefixedProperty = regexp.MustCompile(`^zookeeper\.([\w.-]*\w)$`)
	// tlsSuffix matches the recipe with which X509Util appends a name to "zookeeper.ssl." or "zookeeper.ssl.quorum.".
	tlsSuffix = regexp.MustCompile("^\x01([a-z][\\w.]*)$")
	bareName  = regexp.MustCompile(`^[a-z]\w*([A-Z.])[\w.]*\w$`)
)

// propertiesInJar returns the names of the settings that a release of ZooKeeper reads, without "zookeeper.".
func propertiesInJar(t *testing.T, version string) map[string]bool {
	jars := filepath.SplitList(servertest.ClassPathOf(t, version))
	at := slices.IndexFunc(jars, func(jar string) bool { return filepath.Base(jar) == "zookeeper-"+version+".jar" })
	if at < 0 {
		t.Fatalf("the class path lacks ZooKeeper's jar: %q", jars)
	}
	jar, err := zip.OpenReader(jars[at])
	require.NoError(t, err)
	defer jar.Close()
	names := make(map[string]bool)
	for _, file := range jar.File {
		class, isClass := strings.CutSuffix(path.Base(file.Name), ".class")
		if !isClass {
			continue
		}
		code, err := fs.ReadFile(jar, file.Name)
		require.NoError(t, err)
		for _, text := range stringConstants(t, code) {
			if m := prefixedProperty.FindStringSubmatch(text); m != nil {
				names[m[1]] = true
			} else if m := tlsSuffix.FindStringSubmatch(text); m != nil && class == "X509Util" {
				names["ssl."+m[1]] = true
				names["ssl.quorum."+m[1]] = true
			} else if bareName.MatchString(text) && (class == "X509Util" || class == "QuorumPeerConfig") {
				names[text] = true
			}
		}
	}
	return names
}

// stringConstants returns the string literals in the constant pool of a class file (JVMS 4.4).
func stringConstants(t *testing.T, class []byte) (all []string) {
	const tagUTF8, tagLong, tagDouble, tagString = 1, 5, 6, 8
	sizes := map[byte]int{3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4, 19: 2, 20: 2}
	texts, literals := make(map[int]string), []int(nil)
	count, rest := int(binary.BigEndian.Uint16(class[8:])), class[10:]
	for index := 1; index < count; index++ {
		tag, first := rest[0], int(binary.BigEndian.Uint16(rest[1:]))
		size := sizes[tag]
		switch {
		case tag == tagUTF8:
			size = 2 + first
			texts[index] = string(rest[3 : 3+first])
		case tag == tagString:
			literals = append(literals, first)
		case tag == tagLong, tag == tagDouble:
			index++ // these take two entries
		case size == 0:
			t.Fatalf("unknown tag %d in a constant pool", tag)
		}
		rest = rest[1+size:]
	}
	for _, index := range literals {
		all = append(all, texts[index])
	}
	return all
}
