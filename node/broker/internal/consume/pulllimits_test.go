package consume

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
)

func TestOnlyTheLastGiBOfTheLogIsRecent(t *testing.T) {
	const at = 5 << 30
	p, err := storage.PrepareRecord(nil, &storage.Draft{Topic: "T", Body: []byte("x"), MaxRecord: storage.DefaultMaxRecord})
	if err != nil {
		t.Fatal(err)
	}
	p.Place(p.Bytes, 0, at, 1)
	read := storage.Result{Bytes: p.Bytes, Pull: storage.PullResult{Matched: 1}}
	for behind, want := range map[ha.LogOffset]bool{1000: true, 1 << 30: true, 1<<30 + 1: false} {
		if got := beginsRecently(&read, at+behind); got != want {
			t.Errorf("%d bytes before the end: recent is %v", behind, got)
		}
	}
}
