// Shell is a small shell for the container image, with the few commands that the start scripts and probes of ZooKeeper's
// Helm charts call. Like BusyBox, it dispatches on its name, such as bash, cat or hostname.
//
//	bash -ec 'exec /entrypoint.sh /run.sh'
//	bash /scripts/setup.sh
//	kubectl exec -it zk-0 -- bash
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

// tools maps command names to their implementations. If one returns an error, the exit status is 1.
var tools = map[string]func(args []string) error{
	"cat": cat, "cp": cp, "grep": grep, "hostname": hostname, "ls": ls, "mkdir": mkdir, "rm": rm, "sleep": sleep, "touch": touch,
	"curl": curl, "openssl": openssl, "keytool": keytool, "tar": tarCommand, "test": test,
}

func main() {
	name := filepath.Base(os.Args[0])
	tool, is := tools[name]
	if !is {
		os.Exit(shell(os.Args[1:]))
	}
	if err := tool(os.Args[1:]); err != nil {
		if err != errQuiet {
			fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		}
		os.Exit(1)
	}
}
