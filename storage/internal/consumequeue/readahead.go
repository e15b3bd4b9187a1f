package consumequeue

// maxReadGap is the most bytes of other queues that a pull reads to save a system call, which
// costs about as much as copying them.
const maxReadGap = 16 << 10

// denseEnd is the log offset after the leading units whose records are worth one read.
func denseEnd(units []byte) int64 {
	end := decodeUnit(units).Log
	for ; len(units) > 0; units = units[UnitBytes:] {
		u := decodeUnit(units)
		if !u.Message() || u.Log-end > maxReadGap {
			break
		}
		end = u.Log + int64(u.Size)
	}
	return end
}

// totalSize is the size of the units' records, in bytes.
func totalSize(units []byte) (size int) {
	for ; len(units) > 0; units = units[UnitBytes:] {
		size += int(decodeUnit(units).Size)
	}
	return size
}
