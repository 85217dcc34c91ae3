package servertest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// ApacheVersion is the release of Apache ZooKeeper that serves as the reference.
const ApacheVersion = "3.9.6"

// NewestApacheVersion is the newest release of Apache ZooKeeper, against which the comparisons run too.
const NewestApacheVersion = "3.10.0"

// zooKeeperArtifacts lists the Maven artifacts of ZooKeeper and of the "provided" libraries that its server and shell need.
func zooKeeperArtifacts(version string) []string {
	list := []string{
		"org.apache.zookeeper:zookeeper:" + version,
		"commons-cli:commons-cli:1.5.0",
		"io.dropwizard.metrics:metrics-core:4.1.12.1",
		"org.xerial.snappy:snappy-java:1.1.10.5",
		"org.slf4j:slf4j-api:2.0.20", // with the one that releases before 3.9 bring, nothing would be logged
		"org.slf4j:slf4j-simple:2.0.20",
	}
	if version == NewestApacheVersion { // Netty is an optional dependency since 3.10, but TLS needs it
		list = append(list, "io.netty:netty-handler:4.1.138.Final", "io.netty:netty-transport-classes-epoll:4.1.138.Final")
	}
	return list
}

const curatorVersion = "5.9.0"

// ClassPath returns the Java class path of ApacheVersion, for servers and clients. If it is unavailable, the test is
// skipped or fails: see RequireDependency.
func ClassPath(t testing.TB) string {
	t.Helper()
	return ClassPathOf(t, ApacheVersion)
}

// ClassPathOf is like ClassPath, for any release.
func ClassPathOf(t testing.TB, version string) string {
	t.Helper()
	resolve, _ := apacheClassPaths.LoadOrStore(version, resolveOnce(version))
	found, err := resolve.(func() (string, error))()
	RequireDependency(t, err)
	return found
}

// CuratorClassPath returns the Java class path of Apache Curator with the client of ApacheVersion. If it is unavailable, the
// test is skipped or fails: see RequireDependency.
func CuratorClassPath(t testing.TB) string {
	t.Helper()
	return CuratorClassPathOf(t, ApacheVersion)
}

// CuratorClassPathOf is like CuratorClassPath, with the client of any release.
func CuratorClassPathOf(t testing.TB, version string) string {
	t.Helper()
	curatorVersion := curatorVersion
	if strings.HasPrefix(version, "3.4.") {
		curatorVersion = "4.2.0" // the last that supports it
	}
	resolve, _ := curatorClassPaths.LoadOrStore(version, sync.OnceValues(func() (string, error) {
		return fromMaven(context.Background(), shared.dir, "curator-recipes-"+curatorVersion+"-zookeeper-"+version,
			append(zooKeeperArtifacts(version), "org.apache.curator:curator-recipes:"+curatorVersion))
	}))
	found, err := resolve.(func() (string, error))()
	RequireDependency(t, err)
	return found
}

// kafkaVersion is of the last series that uses ZooKeeper.
const kafkaVersion = "3.9.1"

// KafkaClassPath is like ClassPath, for a Kafka broker.
func KafkaClassPath(t testing.TB) string {
	t.Helper()
	return MavenClassPath(t, "kafka-"+kafkaVersion, "org.apache.kafka:kafka_2.13:"+kafkaVersion, "org.slf4j:slf4j-simple:1.7.36")
}

// MavenClassPath is like ClassPath, for any artifacts of the form group:artifact:version. The name is that of its cache.
func MavenClassPath(t testing.TB, name string, artifacts ...string) string {
	t.Helper()
	found, err := fromMaven(t.Context(), shared.dir, name, artifacts)
	RequireDependency(t, err)
	return found
}

// The class paths of ZooKeeper and of Curator are resolved once per test binary.
var apacheClassPaths, curatorClassPaths sync.Map // by ZooKeeper's version: the function that resolves it

func resolveOnce(version string) func() (string, error) {
	return sync.OnceValues(func() (string, error) {
		return ResolveClassPath(context.Background(), shared.dir, version)
	})
}

// ResolveClassPath is ClassPathOf outside a test. Maven works in dir.
func ResolveClassPath(ctx context.Context, dir, version string) (string, error) {
	return fromMaven(ctx, dir, "zookeeper-"+version, zooKeeperArtifacts(version))
}

// pom is a project that depends on these artifacts, group:artifact:version.
func pom(artifacts []string) []byte {
	b := []byte("<project><modelVersion>4.0.0</modelVersion><groupId>local</groupId><artifactId>local</artifactId><version>1</version><dependencies>\n")
	for _, a := range artifacts {
		part := strings.Split(a, ":")
		b = fmt.Appendf(b, "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n", part[0], part[1], part[2])
	}
	return append(b, "</dependencies></project>\n"...)
}

// fromMaven resolves a library's jars with Maven, working in dir. It caches the class path in the user's cache
// directory while all jars exist, because starting Maven takes seconds of CPU time.
func fromMaven(ctx context.Context, dir, library string, artifacts []string) (classPath string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	kept := filepath.Join(cache, "troupe-stock", library+".classpath")
	if b, err := os.ReadFile(kept); err == nil && allJarsExist(string(b)) && hasArtifacts(string(b), artifacts) {
		return string(b), nil
	}
	if _, err := exec.LookPath("mvn"); err != nil {
		return "", fmt.Errorf("%s comes by Maven: %w", library, err)
	}
	dir, err = os.MkdirTemp(dir, "maven-")
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(dir, "pom.xml"), pom(artifacts), 0o644); err != nil {
		return "", err
	}
	list := filepath.Join(dir, "classpath")
	cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile="+list)
	cmd.Dir = dir
	if err := run(cmd); err != nil {
		return "", fmt.Errorf("%s by Maven: %w", library, err)
	}
	b, err := os.ReadFile(list)
	if err != nil {
		return "", err
	}
	b = bytes.TrimSpace(b)
	if err := os.MkdirAll(filepath.Dir(kept), 0o755); err != nil {
		return "", err
	}
	// Write atomically, because tests of other packages may read the file concurrently.
	whole := filepath.Join(filepath.Dir(kept), fmt.Sprintf("%s-%d", library, os.Getpid()))
	if err := os.WriteFile(whole, b, 0o644); err != nil {
		return "", err
	}
	return string(b), os.Rename(whole, kept)
}

// hasArtifacts reports whether a class path has the jar of each artifact.
func hasArtifacts(classPath string, artifacts []string) bool {
	return !slices.ContainsFunc(artifacts, func(a string) bool {
		part := strings.Split(a, ":")
		return !strings.Contains(classPath, part[1]+"-"+part[2])
	})
}

// allJarsExist reports whether all jars of a class path are there.
func allJarsExist(classPath string) bool {
	for jar := range strings.SplitSeq(classPath, ":") {
		if _, err := os.Stat(jar); err != nil {
			return false
		}
	}
	return true
}
