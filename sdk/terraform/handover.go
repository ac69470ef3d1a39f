package main

// When the list of a count shifts, one resource leaves a name and another resource takes it. The document must stay,
// because a job would lose its history and a variable its secret. Only the plan sees both resources in time: the apply
// runs in a new process, may delete first, and passes no data between resources. So the plan leaves an empty file for
// each such name in Terraform's data directory. The apply removes the file, and so does a plan that does not need it.

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
)

type handovers struct {
	owner string // the servers and the source, because one configuration can have several providers
}

func dataDirectory() string { return cmp.Or(os.Getenv("TF_DATA_DIR"), ".terraform") }

func (h handovers) path(id key) string {
	digest := sha256.Sum256([]byte(h.owner + "\n" + id.String()))
	return filepath.Join(dataDirectory(), "chronos-handovers", fmt.Sprintf("%x", digest))
}

func (h handovers) has(id key) bool {
	_, err := os.Stat(h.path(id))
	return err == nil
}

func (h handovers) add(id key) error {
	err := os.MkdirAll(filepath.Dir(h.path(id)), 0o777)
	if err == nil {
		err = os.WriteFile(h.path(id), nil, 0o666)
	}
	if err != nil {
		return fmt.Errorf("cannot record that the %s moves to another resource; make %s writable, or add a moved block: %w", id, dataDirectory(), err)
	}
	return nil
}

func (h handovers) remove(id key) error {
	if !h.has(id) { // The directory may be read-only.
		return nil
	}
	return os.Remove(h.path(id))
}

func handoverAdvice() string {
	return fmt.Sprintf("If you apply this plan on another machine, copy the directory %s with it, or add moved blocks. "+
		"Otherwise a job can lose its history and its URL, and a variable its secret.", dataDirectory())
}
