// Package cmdtest runs the binary and its servers for the commands' tests. Only tests import it.
package cmdtest
