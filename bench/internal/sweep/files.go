package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// ReadFiles reads the results of one or more sweeps, and combines them.
func ReadFiles(names ...string) (combined *Report, err error) {
	for _, name := range names {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		r, err := ReadJSON(file)
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, fmt.Errorf("%s: %w; want a file from 'troupe bench sweep --json'", name, err)
		}
		if combined == nil {
			combined = r
			combined.brief = true
		} else if err := combined.merge(r); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return combined, nil
}

// ReadJSON reads a report that report.WriteJSON has written. A file without results is an error.
func ReadJSON(in io.Reader) (*Report, error) {
	r, err := report.ReadJSON[Report](in)
	if err != nil {
		return nil, err
	}
	if len(r.Targets()) == 0 {
		return nil, errors.New("read results: there is no run of a sweep in them")
	}
	r.Settings.External = r.isExternal() // releases before 0.9.0 do not record it
	for _, size := range r.Sizes {
		if size.Servers < 1 || size.Observers < 0 || slices.ContainsFunc(size.Rows, isInvalid) {
			return nil, fmt.Errorf("read results: those of %s are invalid", size.Name())
		}
	}
	return r, nil
}

func isInvalid(row load.WorkloadResults) bool {
	_, isMixed := row.Workload.ReadPercent()
	return !isMixed || slices.ContainsFunc(row.Targets, func(t load.TargetSamples) bool {
		return len(t.Samples) == 0 || !slices.IsSorted([]float64{0, t.MinRate, t.Median.OpsPerSecond, t.MaxRate})
	})
}

// merge adds the sizes of another sweep, if they are comparable.
func (r *Report) merge(other *Report) error {
	if got, want := other.loadFlags(), r.loadFlags(); got != want {
		return fmt.Errorf("its load (%s) differs from the first file's (%s): measure all sizes with the same flags", got, want)
	}
	if r.isExternal() != other.isExternal() {
		return errors.New("sweeps with and without --connect are not comparable")
	}
	for _, size := range other.Sizes {
		if r.size(size.Servers, size.Observers) != nil {
			return fmt.Errorf("an earlier file has results of %s too: name one file for each size", size.Name())
		}
		r.Sizes = append(r.Sizes, size)
	}
	slices.SortFunc(r.Sizes, func(a, b EnsembleSizeResult) int {
		return cmp.Or(cmp.Compare(a.Servers, b.Servers), cmp.Compare(a.Observers, b.Observers))
	})
	r.Errors += other.Errors
	r.merged = append(r.merged, other)
	return nil
}

// loadFlags returns the settings that change what is measured, and not just how precisely.
func (r *Report) loadFlags() string {
	s := &r.Settings
	return fmt.Sprintf("--shape %dx%d --value %d --keys %d --skew %v --rate %v --quota %v --procs %d --tls=%t",
		r.Concurrency.Sessions, r.Concurrency.Outstanding, s.ValueBytes, s.Keys, s.ZipfExponent, s.Rate, s.CPUQuota, s.GOMAXPROCS, s.TLS)
}

// sources returns the sweeps that the report consists of.
func (r *Report) sources() []*Report { return append([]*Report{r}, r.merged...) }
