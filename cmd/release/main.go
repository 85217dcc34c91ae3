// Release builds and publishes the files of a version:
//
//	go run -C cmd/release .                                  # everything, into dist
//	go run -C cmd/release . -only linux/amd64 -out /tmp/try  # for one platform
//	go run -C cmd/release . -tag v1.2.3 -registry HOST/OWNER # also pushes the image and the chart
//	go run -C cmd/release . set-project -address HOST/OWNER/troupe -license FILE
//	go run -C cmd/release . deb -binary FILE -out DIRECTORY  # only a package, of a binary that is already built
//
// For each platform it makes an archive with the layout of Apache ZooKeeper's, and for Linux
// also a Debian package and two container images, with and without Debian's userland. A Helm chart, manifests for Kubernetes and a file for
// Docker Compose run the image. SHA256SUMS has the checksums. The same commit
// gives the same files, byte by byte, until Debian updates a package of the image. Changes that are not committed are left out.
//
// It is a module of its own, so that the libraries for packages and images are not dependencies
// of the server.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
)

var subcommands = map[string]func(args []string) error{"set-project": setProjectCommand, "deb": debCommand}

func main() {
	command, args := releaseCommand, os.Args[1:]
	if len(args) > 0 && subcommands[args[0]] != nil {
		command, args = subcommands[args[0]], args[1:]
	}
	if err := command(args); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// parseFlags exits with status 2 unless all arguments are valid flags.
func parseFlags(flags *flag.FlagSet, args []string) {
	_ = flags.Parse(args) // the flag set exits on an error
	if flags.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "%s takes flags only; -h lists them\n", flags.Name())
		os.Exit(2)
	}
}

func releaseCommand(args []string) error {
	flags := flag.NewFlagSet("release", flag.ExitOnError)
	out := flags.String("out", "dist", "the `directory` for the files, relative to the top of the repository")
	only := flags.String("only", strings.Join(platforms, ","), "the `platforms`, with commas between them")
	tag := flags.String("tag", "", "the Git `tag` that is released; it must name the last commit and its version")
	registry := flags.String("registry", "", "push the image and the chart to this `HOST/OWNER`, with the credentials of 'docker login'; needs -tag")
	staticOnly := flags.Bool("static-only", false, "leave out the image with Debian's packages, which needs mmdebstrap")
	parseFlags(flags, args)
	if *staticOnly && *registry != "" {
		return errors.New("-registry publishes both images, so it cannot be combined with -static-only")
	}

	r, err := newRelease(*out)
	if r != nil {
		defer os.RemoveAll(r.work)
	}
	if err != nil {
		return err
	}
	r.registry = strings.TrimSuffix(*registry, "/")
	r.staticOnly = *staticOnly
	selected := strings.Split(*only, ",")
	if *tag != "" || r.registry != "" {
		if err := r.checkPublishable(*tag, selected); err != nil {
			return err
		}
	}
	if err := r.buildAll(selected); err != nil {
		return err
	}
	if r.registry == "" {
		return nil
	}
	return r.push(selected)
}

func (r *release) buildAll(platforms []string) error {
	if err := r.generateFiles(); err != nil {
		return fmt.Errorf("generating documents: %w", err)
	}
	for _, p := range platforms {
		if err := r.add(p); err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
	}
	if err := r.deployments(); err != nil {
		return err
	}
	return r.checksums()
}
