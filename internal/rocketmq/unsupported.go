package rocketmq

import (
	"errors"
	"fmt"
	"strings"

	"lockstep/internal/properties"
)

// Refusal is a setting that Lockstep can neither honour nor safely ignore.
type Refusal struct {
	Key, Value string
	Kind       string // the daemon that has the key; "" for all
	Why        string // cause and remedy
}

// Refusals lists the settings with which no daemon starts.
var Refusals = []Refusal{
	{"storeType", "defaultRocksDB", "broker", "consume queues are kept in files; remove the line"},
	{"isInBrokerContainer", "true", "broker", "run one process per broker"},
	{"fetchNamesrvAddrByAddressServer", "true", "broker", "no address server is asked, only namesrvAddr counts; remove the line"},
}

// Refuse reports the Refusals that a daemon's file asks for, and marks their keys used.
func Refuse(kind string, f *properties.File) error {
	var errs []error
	for _, r := range Refusals {
		if r.Kind != "" && r.Kind != kind {
			continue
		}
		if value, _ := f.Get(r.Key); strings.EqualFold(value, r.Value) {
			errs = append(errs, fmt.Errorf("%s: %s=%s: %s", f.Where(f.Entry(r.Key)), r.Key, value, r.Why))
		} else if r.Value == "true" {
			_, err := f.Switch(r.Key)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
