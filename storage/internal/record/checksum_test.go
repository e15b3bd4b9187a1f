package record

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"
)

func randomBytes(t *rapid.T, least, most int) []byte {
	b := make([]byte, rapid.IntRange(least, most).Draw(t, "size"))
	_, _ = rand.NewChaCha8([32]byte{rapid.Byte().Draw(t, "seed")}).Read(b)
	return b
}

func TestJoinedChecksumEqualsOnePass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before, body, after := randomBytes(t, 0, 200), randomBytes(t, minJoinedBody-2, 5<<20), randomBytes(t, 0, 300)
		all := bytes.Join([][]byte{before, body, after}, nil)
		if got, want := sumBody(len(before), body).crcAround(all), CRC(all); got != want {
			t.Fatalf("checksum %08x, want %08x", got, want)
		}
	})
}

// Both layouts give the same record, and a change of any byte of it is found.
func TestRecordAroundItsBody(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := Draft{
			Topic:      string(bytes.Repeat([]byte("t"), rapid.IntRange(1, MaxTopic).Draw(t, "topic"))),
			BornHost:   Host{V6: rapid.Bool().Draw(t, "born")},
			StoreHost:  Host{V6: rapid.Bool().Draw(t, "store")},
			Body:       randomBytes(t, rapid.SampledFrom([]int{0, minJoinedBody}).Draw(t, "least"), 4*minJoinedBody),
			Properties: AppendProperty(nil, "k", "v"),
			PropCRC:    true,
		}
		var placed [2][]byte
		for i, prepare := range []func([]byte, *Draft) (Prepared, error){PrepareRecord, PrepareAroundBody} {
			p, err := prepare(make([]byte, 3, 64), &d)
			if err != nil {
				t.Fatal(err)
			}
			placed[i] = make([]byte, p.Size())
			p.Place(placed[i], 1, 2, 3)
		}
		raw, check := placed[1], Check{PropCRC: PropCRCRequired}
		f := Next(raw, 2, check)
		stated, _ := f.Record.propCRC()
		if !bytes.Equal(placed[0], raw) || f.Kind != FoundRecord || stated != CRC(raw[:len(raw)-CRCTailBytes]) {
			t.Fatalf("the record differs or is bad: %s", f.Reason)
		}
		for _, at := range []int{rapid.IntRange(0, MinRecord-1).Draw(t, "head"), len(raw) / 2, len(raw) - rapid.IntRange(1, 40).Draw(t, "tail")} {
			raw[at] ^= 1
			if Next(raw, 2, check).Kind == FoundRecord {
				t.Fatalf("a changed byte at %d of %d passes", at, len(raw))
			}
			raw[at] ^= 1
		}
	})
}
