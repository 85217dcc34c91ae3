package held

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestRemoveGradually_TruncatesOnlyWhatNobodyNeeds(t *testing.T) {
	const whole = 3 * releaseStep
	for name, c := range map[string]struct {
		isLinked, isHeld, isReleased, isRevoked bool
		want                                    int64
	}{
		"unused":             {want: releaseStep},
		"linked":             {isLinked: true, want: whole},
		"held":               {isHeld: true, want: whole},
		"released":           {isHeld: true, isReleased: true, want: releaseStep},
		"revoked":            {isHeld: true, isRevoked: true, want: 0},
		"revoked but linked": {isLinked: true, isHeld: true, isRevoked: true, want: whole},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "000001.log")
			f, err := os.Create(path)
			require.NoError(t, err)
			defer f.Close()
			require.NoError(t, f.Truncate(whole))
			if c.isLinked {
				require.NoError(t, os.Link(path, path+".backup"))
			}
			var reader *os.File
			if c.isHeld {
				reader, err = Open(path)
				require.NoError(t, err)
				defer reader.Close()
			}
			var d Deleted
			defer d.Close()
			require.NoError(t, d.RemoveGradually(path))
			if c.isReleased {
				require.NoError(t, reader.Close())
			}
			d.FreeReleased()
			if c.isRevoked {
				d.Revoke()
			}
			if _, err := Open(path); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the file is still there: %v", err)
			}
			if info, err := f.Stat(); err != nil || info.Size() != c.want {
				t.Errorf("the file is %+v (error %v), want size %d", info, err, c.want)
			}
		})
	}
}
