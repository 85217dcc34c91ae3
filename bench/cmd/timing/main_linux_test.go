//go:build integration

package main

import (
	"os"
	"regexp"
	"testing"

	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "-call" { // the benchmark runs its own executable for each call
		main()
		return
	}
	os.Exit(servertest.Run(m))
}

func TestRows_AllSucceedOnTheSmallestTree(t *testing.T) {
	servertest.SkipUnlessLong(t)
	*binary = servertest.TroupeBinary(t)
	if err := measureTree(t.Context(), trees[0], regexp.MustCompile("")); err != nil {
		t.Error(err)
	}
}
