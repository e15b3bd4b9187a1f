package main

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/node/namesrv"
	"lockstep/storage"
)

func TestKVStoreOpens(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "kv.json")
	open := func(path string) (opened, error) {
		return (&kvStore{KVConfigPath: path, required: true}).open(namesrv.DefaultOptions(), nil, slog.New(slog.DiscardHandler))
	}
	first, err := open(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := storage.Do(first.disk, storage.Op{Blob: []byte("{damaged")}).Err; err != nil {
		t.Fatal(err)
	}
	if _, err := open(path); err == nil || !strings.Contains(err.Error(), "remove it") {
		t.Errorf("a damaged file: %v", err)
	}
	if unreadable, err := open(filepath.Dir(path)); err != nil || unreadable.disk != nil {
		t.Errorf("an unreadable path must leave the table in memory: %v", err)
	}
}
