package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// runPattern returns the value of -run among the arguments of "go test", or "".
func runPattern(args []string) string {
	for i, arg := range args {
		value, isJoined := strings.CutPrefix(arg, "-run=")
		switch {
		case arg == "-args":
			return ""
		case isJoined:
			return value
		case arg == "-run" && i+1 < len(args):
			return args[i+1]
		}
	}
	return ""
}

// checkRunPattern returns an error if a -run pattern selects nothing in a package, or has an alternative that selects
// nothing in any. "go test" passes then, so a renamed test would silently stop running.
func checkRunPattern(pattern string, r *results) error {
	if pattern == "" || pattern == "^$" { // the latter selects only benchmarks
		return nil
	}
	if len(r.emptyPackages) > 0 {
		return fmt.Errorf("-run %q matches no test in %s", pattern, strings.Join(r.emptyPackages, ", "))
	}
	topLevel, _, _ := strings.Cut(pattern, "/")
	for _, alternative := range alternatives(topLevel) {
		matcher, err := regexp.Compile(alternative)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(r.tests, matcher.MatchString) {
			return fmt.Errorf("-run %q: no test matches %s", pattern, alternative)
		}
	}
	return nil
}

var innermostChoice = regexp.MustCompile(`\(([^()?][^()]*\|[^()]*)\)`)

// alternatives expands "^Test(A|B)_" to "^Test(A)_" and "^Test(B)_".
func alternatives(pattern string) (all []string) {
	at := innermostChoice.FindStringSubmatchIndex(pattern)
	if at == nil {
		return strings.Split(pattern, "|")
	}
	for choice := range strings.SplitSeq(pattern[at[2]:at[3]], "|") {
		all = append(all, alternatives(pattern[:at[0]]+"("+choice+")"+pattern[at[1]:])...)
	}
	return all
}
