package entrypoint

import (
	"maps"
	"os"
	"slices"
	"strings"
)

// environ is an immutable list of NAME=VALUE. It keeps its order, which is that of the lines of a generated zoo.cfg.
type environ []string

func (e environ) index(name string) int {
	return slices.IndexFunc(e, func(pair string) bool { return strings.HasPrefix(pair, name+"=") })
}

func (e environ) get(name string) string {
	if i := e.index(name); i >= 0 {
		return e[i][len(name)+1:]
	}
	return ""
}

func (e environ) without(name string) environ {
	if i := e.index(name); i >= 0 {
		return slices.Concat(e[:i], e[i+1:])
	}
	return e
}

func (e environ) with(name, value string) environ {
	return slices.Concat(e.without(name), environ{name + "=" + value})
}

func (e environ) withAll(values map[string]string) environ {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		e = e.with(name, values[name])
	}
	return e
}

// install makes e the environment of this process, which the configuration's loader and the commands read.
func (e environ) install() error {
	if slices.Equal(os.Environ(), e) {
		return nil
	}
	os.Clearenv()
	for _, pair := range e {
		if name, value, isValid := strings.Cut(pair, "="); isValid && name != "" {
			if err := os.Setenv(name, value); err != nil {
				return err
			}
		}
	}
	return nil
}
