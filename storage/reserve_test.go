package storage

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func useUpDisk(t *testing.T, m *vfs.Mem) {
	t.Helper()
	u, err := m.Usage(".")
	if err != nil {
		t.Fatal(err)
	}
	m.SetCapacity(u.Total - u.Free)
}

// A store opens and deletes segments with no byte free, also one without a reserve file,
// and also when somebody else keeps taking the space that it frees.
func TestFullDiskOpensAndExpires(t *testing.T) {
	for _, reserve := range []bool{true, false} {
		t.Run(fmt.Sprint("reserve=", reserve), func(t *testing.T) {
			m, o := vfs.NewMem(vfs.MemOptions{}), testOptions(1)
			o.Segment, o.KeepReserve, o.QueueSync = 1<<20, reserve, 1<<30
			a := openStore(t, m, o)
			for int64(a.end) < o.Segment {
				a.append(message("T", 0, strings.Repeat("x", 7000)))
			}
			a.sync()
			a.file()
			want := a.readLog()
			for range 2 {
				if err := a.s.Close(); err != nil {
					t.Fatal(err)
				}
				useUpDisk(t, m)
				if a = openStore(t, m, o); !bytes.Equal(a.readLog(), want) || a.rec.Broken != "" {
					t.Fatalf("the log changed: %s", a.rec.Broken)
				}
			}
			useUpDisk(t, m)
			if r := a.must(Op{Kind: OpExpire, Off: storefs.LogOff(o.Segment)}); r.Offset != o.Segment {
				t.Errorf("the log begins at %d", r.Offset)
			}
			if has, err := vfs.Exists(m, nameReserve); has != reserve || err != nil {
				t.Errorf("reserve file exists: %v, %v", has, err)
			}
		})
	}
}

func TestRoleChangeSpendsTheReserve(t *testing.T) {
	m, o := vfs.NewMem(vfs.MemOptions{}), testOptions(1)
	o.KeepReserve = true
	a := openStore(t, m, o)
	useUpDisk(t, m)
	if a.do(Op{Kind: OpSave, Name: NameTopicTable, Blob: []byte("{}")}).Err == nil {
		t.Error("a cache was written from the reserve")
	}
	a.must(Op{Kind: OpSave, Name: NameHighestEpoch, Blob: EncodeHighestEpoch(2, "")})
}
