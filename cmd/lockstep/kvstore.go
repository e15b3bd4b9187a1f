package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"lockstep/node/namesrv"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// kvStore is the file of a name server's KV table.
type kvStore struct {
	// KVConfigPath is the file of the KV table and of the known broker groups. The default has the port in its name unless that is 9876.
	KVConfigPath string `key:"kvConfigPath"`

	// required is false for the default path: a name server must also run without a usable home directory.
	required bool
	log      *slog.Logger
	disk     namesrv.Disk
}

func (c *conf) kvStore(port int) *kvStore {
	kv := &kvStore{}
	c.Bind(kv)
	if kv.required = kv.KVConfigPath != ""; kv.required {
		kv.KVConfigPath = c.Directory("kvConfigPath", kv.KVConfigPath)
		if advice := temporaryPathAdvice("kvConfigPath", kv.KVConfigPath); advice != "" {
			c.Caution(c.File.Name, advice)
		}
		return kv
	}
	name := "kvConfig.json"
	if port != 9876 { // name servers on one host must not share a file
		name = fmt.Sprintf("kvConfig-%d.json", port)
	}
	if path, err := absolute("${user.home}/namesrv/" + name); err == nil {
		kv.KVConfigPath = path
	}
	return kv
}

// open makes a name server with the saved table.
func (kv *kvStore) open(o namesrv.Options, settings []string, log *slog.Logger) (opened, error) {
	m, err := namesrv.New(o)
	if err != nil {
		return opened{}, err
	}
	m.ShowSettings(settings)
	content, journal, err := kv.read()
	if err != nil { // the first release ignored the key, so a working file may name any path
		log.Warn("known broker groups and KV entries will not survive a restart: set kvConfigPath to a readable place", "error", err)
		return opened{machine: m}, nil
	}
	if err := m.PersistKV(content, journal); err != nil {
		return opened{}, fmt.Errorf("kvConfigPath %s: %w; copy another name server's file there, or remove it to start without KV entries", kv.KVConfigPath, err)
	}
	if kv.required {
		m.OwnKVFile()
	}
	kv.log = log
	return opened{machine: m, disk: kv}, nil
}

// read returns the file and its journal. Each is empty if it does not exist.
func (kv *kvStore) read() (content, journal []byte, err error) {
	content, err = os.ReadFile(kv.KVConfigPath)
	if err == nil {
		journal, err = os.ReadFile(kv.KVConfigPath + namesrv.JournalSuffix)
	}
	if kv.KVConfigPath != "" && errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return content, journal, err
}

// Do saves the file, or extends its journal. It opens the directory anew, which an operator may have repaired.
func (kv *kvStore) Do(r *storage.Result) {
	dir := filepath.Dir(kv.KVConfigPath)
	made := vfs.MakeDir(dir)
	kv.disk.FS, kv.disk.Name = vfs.OS(dir), filepath.Base(kv.KVConfigPath)
	kv.disk.Do(r)
	if r.Err == nil || errors.Is(r.Err, namesrv.ErrSaveWhole) {
		return
	}
	r.Err = cmp.Or(made, r.Err)
	kv.log.Error("known broker groups and KV entries will not survive a restart: set kvConfigPath to a writable place", "file", kv.KVConfigPath, "error", r.Err)
	if !kv.required {
		r.Err = nil
	}
}
