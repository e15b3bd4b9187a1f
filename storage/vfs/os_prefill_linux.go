package vfs

import "golang.org/x/sys/unix"

// zeroPiece is small, because a large write makes large page cache folios, which slow down small syncs.
var zeroPiece [16 << 10]byte

// Prefill acts on ext4 and XFS only. A copy-on-write file system gains nothing, and would use
// up the space that Allocate reserved.
func (f *osFile) Prefill(off, end int64) error {
	var st unix.Statfs_t
	known := f.control(func(fd int) error { return unix.Fstatfs(fd, &st) }) == nil
	inPlace := known && (st.Type == unix.EXT4_SUPER_MAGIC || st.Type == unix.XFS_SUPER_MAGIC)
	for piece := int64(len(zeroPiece)); inPlace && off < end; {
		n := min(end-off, piece-off%piece)
		if _, err := f.WriteAt(zeroPiece[:n], off); err != nil {
			return err
		}
		off += n
	}
	return nil
}
