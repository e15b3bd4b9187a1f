package storage

// maxReadGap is the most bytes of other queues that a pull reads to save a system call.
const maxReadGap = 4 << 10

// denseEnd is the log offset after the leading units whose records are worth one read.
func denseEnd(units []byte) int64 {
	end := decodeUnit(units).log
	for ; len(units) > 0; units = units[queueUnit:] {
		u := decodeUnit(units)
		if !u.message() || u.log-end > maxReadGap {
			break
		}
		end = u.log + int64(u.size)
	}
	return end
}

// totalSize is the size of the units' records, in bytes.
func totalSize(units []byte) (size int) {
	for ; len(units) > 0; units = units[queueUnit:] {
		size += int(decodeUnit(units).size)
	}
	return size
}
