package kraftd

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

const (
	// accessFile holds the dynamic configurations that restrict access. A node reads its log only once it has a
	// leader, so without this copy a restart would admit the clients that those configurations exclude.
	accessFile = ".dynamic-access"
	// accessCopy is its second copy, which is read only if the file is damaged or missing.
	accessCopy = accessFile + ".copy"
)

const adviceIfLasting = "If that error lasts, delete the file: it is a copy of settings in the log"

// savedAccess returns the dynamic configurations that the node applied last, and changes nothing. fromCopy is set if the
// file must be restored.
func savedAccess(c *config.Config) (d config.Dynamic, fromCopy bool, err error) {
	d, err = readAccess(c, accessFile)
	if err == nil {
		return c.Applied(d), false, nil
	}
	if fs.IsInconclusive(err) { // the copy may be older
		return config.Dynamic{}, false, fmt.Errorf("%w. "+adviceIfLasting, err)
	}
	second, secondErr := readAccess(c, accessCopy)
	switch {
	case fs.IsInconclusive(secondErr):
		return config.Dynamic{}, false, fmt.Errorf("%w. "+adviceIfLasting, secondErr)
	case errors.Is(err, os.ErrNotExist) && errors.Is(secondErr, os.ErrNotExist):
		return config.Dynamic{}, false, nil
	case secondErr == nil && c.Quorate.Repair:
		return c.Applied(second), true, nil
	case errors.Is(err, syscall.ENOTDIR), errors.Is(err, os.ErrPermission): // the files may be intact
		return config.Dynamic{}, false, fmt.Errorf("cannot read the log directory %s: %w", c.MetadataLogDir, err)
	}
	damaged, other := accessFile, accessCopy
	if errors.Is(err, os.ErrNotExist) && secondErr != nil {
		damaged, other, err = accessCopy, accessFile, secondErr
	}
	return config.Dynamic{}, false, fmt.Errorf("%s: %w. It is a copy of settings in the log, and may be deleted together with %s. "+
		"The node then applies only its own file's access rules until it has a leader", filepath.Join(c.MetadataLogDir, damaged), err, other)
}

func readAccess(c *config.Config, name string) (d config.Dynamic, err error) {
	b, err := c.Host.OrOS().ReadText(filepath.Join(c.MetadataLogDir, name))
	if err == nil {
		b, _, err = smallfile.Unseal(b)
	}
	if err == nil {
		err = json.Unmarshal(b, &d)
	}
	return d, err
}

// saveAccess makes both files hold d, and reports whether it had to write one.
func saveAccess(fsys fs.FS, dir string, d config.Dynamic) (written bool, err error) {
	b, err := json.Marshal(d)
	if err != nil {
		return false, err
	}
	sealed := smallfile.Seal(append(b, '\n'))
	// The file comes first: a crash must not leave only the copy, which would look like damage.
	for _, name := range []string{accessFile, accessCopy} {
		changed, err := smallfile.Restore(fsys, filepath.Join(dir, name), sealed)
		if err != nil {
			return written, err
		}
		written = written || changed
	}
	return written, nil
}
