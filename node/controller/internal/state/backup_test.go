package state

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

func TestRoutineActionsKeepLossyRecords(t *testing.T) {
	var s State
	s.AppendAudit(wire.AuditRecord{Risk: "loss"})
	for i := range int64(3 * maxAudit) {
		s.AppendAudit(wire.AuditRecord{UnixMillis: i})
	}
	if len(s.Audit) != maxAudit+1 || s.Audit[0].Risk == "" || s.Audit[1].UnixMillis != 2*maxAudit {
		t.Errorf("%d records, beginning with %+v", len(s.Audit), s.Audit[:2])
	}
}

func sampleBackup(text string) Backup {
	return Backup{UnixMillis: 7, Term: 3, State: State{
		Cluster: text, Level: feature.Operations, Recovered: true, Removed: []uint64{2}, Added: []config.Peer{{Node: "n3", Raft: text, Addr: "h:1"}},
		Groups: []group.Record{{Key: group.Key{Cluster: "c", Group: text}, Master: ha.NoBroker, Epoch: 4}},
		Audit:  []wire.AuditRecord{{User: text, Reason: "r"}}, Settings: []config.Setting{{Key: "enableEarlyElection", Value: "false"}},
	}}
}

func TestBackupRoundTripAndDamage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := sampleBackup(rapid.StringN(0, 100, codec.MaxText).Draw(t, "text"))
		data := want.Encode()
		if got, err := DecodeBackup(data); err != nil || !cmp.Equal(got, want) {
			t.Fatal(err, cmp.Diff(want, got))
		}
		at := rapid.IntRange(0, len(data)-1).Draw(t, "at")
		data[at] ^= rapid.ByteMin(1).Draw(t, "bits")
		for _, bad := range [][]byte{data, data[:at]} {
			if _, err := DecodeBackup(bad); err == nil {
				t.Fatalf("%q decodes", bad)
			}
		}
	})
}

func FuzzBackup(f *testing.F) {
	sample := sampleBackup("g")
	data := sample.Encode()
	f.Add(data[:len(data)-crc32.Size])
	f.Fuzz(func(t *testing.T, content []byte) {
		old, err := DecodeBackup(binary.BigEndian.AppendUint32(slices.Clone(content), crc32.ChecksumIEEE(content)))
		merged := sampleBackup("g")
		if err != nil || merged.Merge(&old) != nil {
			return
		}
		if _, err := DecodeBackup(merged.Encode()); err != nil {
			t.Fatal(err)
		}
	})
}
