package metadata

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

func TestSlaveHintIsReadWholeOrNotAtAll(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want, name := slaveHint{behind: rapid.Bool().Draw(t, "behind"), log: "log", tablesEnd: 700}, rapid.StringN(1, 20, 80)
		for range rapid.IntRange(1, 4).Draw(t, "commits") {
			key := heldKey{OffsetKey{name.Draw(t, "group"), name.Draw(t, "topic")}, rapid.Int32Range(0, 999).Draw(t, "queue")}
			want.commits = append(want.commits, savedCommit{key, rapid.Int64Min(0).Draw(t, "offset")})
		}
		file := want.encode()
		if got := decodeSlaveHint(file); !reflect.DeepEqual(got, want) {
			t.Fatalf("read %+v, want %+v", got, want)
		}
		at := rapid.IntRange(0, len(file)-1).Draw(t, "at")
		file[at] ^= rapid.ByteMin(1).Draw(t, "flip")
		for _, damaged := range [][]byte{file, file[:at], make([]byte, at)} {
			if got := decodeSlaveHint(damaged); got.behind || got.commits != nil {
				t.Fatalf("a damaged file gives %+v", got)
			}
		}
	})
}

func FuzzSlaveHint(f *testing.F) {
	f.Add(slaveHint{true, "log", 700, []savedCommit{{heldKey{OffsetKey{"G", "T"}, 1}, 9}}}.encode()[crc32.Size:])
	f.Fuzz(func(t *testing.T, content []byte) {
		h := decodeSlaveHint(append(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(content)), content...))
		if again := decodeSlaveHint(h.encode()); again.behind != h.behind || !reflect.DeepEqual(again.commits, h.commits) {
			t.Errorf("%+v is read back as %+v", h, again)
		}
	})
}
