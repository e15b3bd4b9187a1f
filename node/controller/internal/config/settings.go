package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/properties"
)

// Setting is a key that was changed at run time. It overrides the files of all controllers.
type Setting struct{ Key, Value string }

// String is the line of a configuration file.
func (s Setting) String() string { return s.Key + "=" + s.Value }

// RuntimeKeys may change at run time. The range of each is independent of all other keys,
// so a value that one controller accepts is valid on all.
var RuntimeKeys = []string{
	"enableEarlyElection", "enableElectUncleanMaster", "firstElectionWaitMillis", "notifyBrokerRoleChanged",
	"notifyRetryMillis", "scanNotActiveBrokerInterval", "sessionCloseGraceMillis",
}

// maxSettingBytes bounds the value of a setting.
const maxSettingBytes = 96

// FromFile is the value that ends an override.
const FromFile = "default"

// SettingLines formats settings as lines of a file.
func SettingLines(settings []Setting) (lines []string) {
	for _, s := range settings {
		lines = append(lines, s.String())
	}
	return lines
}

// Override returns o with the settings applied.
func Override(o Options, settings []Setting) (Options, error) {
	file := properties.File{Name: "request"}
	for i, s := range settings {
		if s.Value != FromFile {
			file.Entries = append(file.Entries, &properties.Entry{Key: s.Key, Value: s.Value, Raw: s.Value, Line: i + 1})
		}
	}
	if err := file.Bind(&o); err != nil {
		return o, err
	}
	return o, o.ValidateRest()
}

// ErrFixedKey marks a key that only the file can set.
var ErrFixedKey = errors.New("cannot change at run time")

// ParseSettings reads the body of a request to change settings.
func ParseSettings(body []byte) (settings []Setting, err error) {
	file, err := properties.Parse("request", body)
	if err != nil {
		return nil, err
	}
	for _, e := range file.Entries {
		if !slices.Contains(RuntimeKeys, e.Key) {
			return nil, fmt.Errorf("%.64q %w; these keys can: %s", e.Key, ErrFixedKey, strings.Join(RuntimeKeys, ", "))
		}
		if e.Value == "" || len(e.Value) > maxSettingBytes {
			return nil, fmt.Errorf("%s needs a value of 1 to %d bytes, or %q to use the file again", e.Key, maxSettingBytes, FromFile)
		}
		settings = append(slices.DeleteFunc(settings, func(s Setting) bool { return s.Key == e.Key }), Setting{e.Key, e.Value})
	}
	return settings, nil
}

// AllowsUnclean reports whether s sets enableElectUncleanMaster.
func AllowsUnclean(s Setting) bool { return s.Key == "enableElectUncleanMaster" }
