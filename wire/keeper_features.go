package wire

import "strings"

// Features is a set of ClickHouse Keeper's protocol extensions, in the bit order of /keeper/feature_flags. ClickHouse
// uses only those that a server announces there.
type Features uint16

// FeaturesPath is where a server announces its features.
const FeaturesPath = "/keeper/feature_flags"

// The feature flags of ClickHouse Keeper.
const (
	FeatureFilteredList Features = 1 << iota
	FeatureMultiRead
	FeatureCheckNotExists
	FeatureCreateIfNotExists
	FeatureRemoveRecursive
	FeatureMultiWatches
	FeatureCheckStat
	FeaturePersistentWatches
	FeatureCreateWithStats
	FeatureTryRemove
	FeatureListWithStatAndData
	FeatureGetChildrenRecursive
	FeatureCreateTTL
	FeatureCreateContainer
	FeatureMaxRequestSize
	featureListWithOptions

	// AllFeatures is the set of features that Troupe implements.
	AllFeatures = featureListWithOptions - 1
)

var featureNames = [...]string{"filtered_list", "multi_read", "check_not_exists", "create_if_not_exists", "remove_recursive", "multi_watches", "check_stat",
	"persistent_watches", "create_with_stats", "try_remove", "list_with_stat_and_data", "get_children_recursive", "create_ttl", "create_container",
	"max_request_size", "list_with_options"}

// Feature returns the feature with the given case-insensitive name, or 0. Keeper's configuration uses the same names.
func Feature(name string) Features {
	for i, n := range featureNames {
		if strings.EqualFold(n, name) {
			return 1 << i
		}
	}
	return 0
}

// Each calls f with the name of every known feature, in bit order, and with whether fs contains that feature.
func (fs Features) Each(f func(name string, on bool)) {
	for i, name := range featureNames {
		f(name, fs&(1<<i) != 0)
	}
}

// Names returns the names of the features in the set.
func (fs Features) Names() (names []string) {
	fs.Each(func(name string, on bool) {
		if on {
			names = append(names, name)
		}
	})
	return names
}

// Bytes returns the content of /keeper/feature_flags: feature n is bit 7 - n%8 of byte n/8.
func (fs Features) Bytes() []byte {
	b := make([]byte, 2)
	for n := range featureNames {
		if fs&(1<<n) != 0 {
			b[n/8] |= 1 << (7 - n%8)
		}
	}
	return b
}

// ParseFeatures returns the features in the content of /keeper/feature_flags. It ignores those that have no name here.
func ParseFeatures(b []byte) (fs Features) {
	for n := range min(len(featureNames), 8*len(b)) {
		if b[n/8]&(1<<(7-n%8)) != 0 {
			fs |= 1 << n
		}
	}
	return fs
}

// APIVersion returns the content of /keeper/api_version. Older ClickHouse versions read that number instead of the
// first three feature flags.
func (fs Features) APIVersion() int {
	for n := range 3 {
		if fs&(1<<n) == 0 {
			return n
		}
	}
	return 3
}
