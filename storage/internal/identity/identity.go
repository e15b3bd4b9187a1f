package identity

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/vfs"
)

// maxIdentity bounds an identity file in bytes.
const maxIdentity = 1 << 10

// EncodeIdentity returns the native broker identity file,
// `cluster#brokerName#id`.
func EncodeIdentity(cluster, group string, id ha.BrokerID) []byte {
	return []byte(cluster + "#" + group + "#" + strconv.FormatInt(int64(id), 10))
}

// DecodeIdentity reads a broker identity file. Further '#' parts, as the
// temporary file has them, are returned as rest.
func DecodeIdentity(b []byte) (cluster, group string, id ha.BrokerID, rest string, err error) {
	if len(b) > maxIdentity {
		return "", "", 0, "", fmt.Errorf("broker identity of %d bytes exceeds the limit of %d", len(b), maxIdentity)
	}
	parts := strings.SplitN(strings.TrimRight(string(b), "\r\n"), "#", 4)
	if len(parts) < 3 || !ValidOwner(parts[0]) || !ValidOwner(parts[1]) {
		return "", "", 0, "", fmt.Errorf("broker identity %.80q: want cluster#brokerName#id", b)
	}
	n, err := strconv.ParseInt(parts[2], 10, 64)
	if err != nil || n < 0 {
		return "", "", 0, "", fmt.Errorf("broker identity %.80q: id %.24q is not a number", b, parts[2])
	}
	if len(parts) == 4 {
		rest = parts[3]
	}
	return parts[0], parts[1], ha.BrokerID(n), rest, nil
}

// EncodeHighestEpoch returns the blob of NameHighestEpoch; log may be "".
func EncodeHighestEpoch(e ha.MasterEpoch, log ha.StoreID) []byte {
	return sidefile.Encode("epoch", sidefile.FieldInt("epoch", int64(e)), sidefile.Field("log", string(log)))
}

// DecodeHighestEpoch reads what EncodeHighestEpoch wrote.
func DecodeHighestEpoch(b []byte) (ha.MasterEpoch, ha.StoreID, error) {
	s, err := sidefile.Decode("epoch", b)
	if err != nil {
		return 0, "", err
	}
	return HighestEpochIn(s)
}

// HighestEpochIn is DecodeHighestEpoch for the file's fields.
func HighestEpochIn(s sidefile.Fields) (ha.MasterEpoch, ha.StoreID, error) {
	n, err := s.Number("epoch")
	log := ha.StoreID(s.Get("log"))
	if err == nil && log != "" && !sysrecord.ValidStoreID(log) {
		err = fmt.Errorf("log %.40q is not 32 hex digits", log)
	}
	return ha.MasterEpoch(min(n, 1<<31-1)), log, err
}

// Owner is the broker that opens a store. The fields are those of storage.Options.
type Owner struct {
	Cluster, Group string
	Segment        int64
	RaftMember     string
	RaftHasPeers   bool
	Entropy        io.Reader
}

// StoreFile is the content of the store side file: who owns the store and the
// shape it was created with.
type StoreFile struct {
	ID      ha.StoreID
	Segment int64
	CRCFrom ha.LogOffset // records from here on carry a property CRC; -1 means none must
}

// EncodeStoreFile returns the content of the store side file.
func EncodeStoreFile(s StoreFile, o Owner) []byte {
	return sidefile.Encode("store", sidefile.Field("store", string(s.ID)), sidefile.Field("cluster", o.Cluster), sidefile.Field("group", o.Group),
		sidefile.FieldInt("segment", s.Segment), sidefile.Field("crcFrom", strconv.FormatInt(int64(s.CRCFrom), 10)))
}

// DecodeStoreFile reads the content of the store side file.
func DecodeStoreFile(b []byte) (s StoreFile, cluster, group string, err error) {
	f, err := sidefile.Decode("store", b)
	if err != nil {
		return s, "", "", err
	}
	s.ID = ha.StoreID(f.Get("store"))
	if !sysrecord.ValidStoreID(s.ID) {
		return s, "", "", errors.New("store id is not 32 hex digits")
	}
	if s.Segment, err = f.Number("segment"); err != nil {
		return s, "", "", err
	}
	from, err := strconv.ParseInt(f.Get("crcFrom"), 10, 64)
	if err != nil || from < -1 {
		return s, "", "", errors.New("field crcFrom is not an offset")
	}
	s.CRCFrom = ha.LogOffset(from)
	return s, f.Get("cluster"), f.Get("group"), nil
}

// BootFile is the boot counter, with copies of the ids that other files hold.
type BootFile struct {
	Store  ha.StoreID
	Broker ha.BrokerID // NoBroker for none
	Boot   ha.Boot
	Nonce  uint64
}

// NextBoot raises the boot counter of f, and makes the new value durable with a fresh nonce (rule P1).
func NextBoot(fsys vfs.FS, entropy io.Reader, f BootFile) (boot ha.Boot, nonce uint64, err error) {
	var raw [8]byte
	if _, err := io.ReadFull(entropy, raw[:]); err != nil {
		return 0, 0, fmt.Errorf("draw the boot nonce: %w", err)
	}
	f.Boot, f.Nonce = f.Boot+1, binary.BigEndian.Uint64(raw[:])
	return f.Boot, f.Nonce, SaveBoot(fsys, f)
}

// SaveBoot replaces the boot file durably.
func SaveBoot(fsys vfs.FS, f BootFile) error {
	fields := []sidefile.Line{sidefile.FieldInt("boot", int64(f.Boot)), sidefile.Field("nonce", strconv.FormatUint(f.Nonce, 16)), sidefile.Field("store", string(f.Store))}
	if f.Broker > 0 {
		fields = append(fields, sidefile.FieldInt("broker", int64(f.Broker)))
	}
	blob := sidefile.Encode("boot", fields...)
	if err := vfs.WriteAtomic(fsys, storefs.NameBoot, blob); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameBoot, storefs.MapDisk(err))
	}
	return nil
}

// CreateStore draws a new store id and makes it durable. It is a store's first
// durable act (rule P1).
func CreateStore(fsys vfs.FS, o Owner, crcFrom ha.LogOffset) (StoreFile, error) {
	var raw [16]byte
	if _, err := io.ReadFull(o.Entropy, raw[:]); err != nil {
		return StoreFile{}, fmt.Errorf("draw the store id: %w", err)
	}
	s := StoreFile{ID: sysrecord.NewStoreID(raw), Segment: o.Segment, CRCFrom: crcFrom}
	if err := SaveStoreFile(fsys, s, o); err != nil {
		return StoreFile{}, err
	}
	return s, nil
}

// SaveStoreFile replaces the store side file durably.
func SaveStoreFile(fsys vfs.FS, s StoreFile, o Owner) error {
	if err := vfs.WriteAtomic(fsys, storefs.NameStore, EncodeStoreFile(s, o)); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameStore, storefs.MapDisk(err))
	}
	return nil
}

// maxNameBytes bounds the name of a cluster or a group.
const maxNameBytes = 127

// ValidOwner reports whether s can name a cluster or a group.
func ValidOwner(s string) bool {
	return s != "" && len(s) <= maxNameBytes && !strings.ContainsAny(s, "#\r\n")
}
