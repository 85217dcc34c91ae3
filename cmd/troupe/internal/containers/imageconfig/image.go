package imageconfig

import "os"

// EntrypointName is the name under which a container image invokes the binary.
const EntrypointName = "docker-entrypoint.sh"

// InImage reports whether this binary is the entrypoint of the container in which it runs, or would be if the user had
// not mounted a script in its place. The first path exists only in the image.
func InImage() bool {
	return IsThisBinary("/usr/lib/troupe/entrypoint") || IsThisBinary("/"+EntrypointName)
}

// IsThisBinary reports whether a path leads to the running program.
func IsThisBinary(path string) bool {
	file, err := os.Stat(path)
	if err != nil {
		return false
	}
	self, err := os.Stat("/proc/self/exe")
	return err == nil && os.SameFile(file, self)
}
