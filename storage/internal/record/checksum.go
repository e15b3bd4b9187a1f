package record

import "hash/crc32"

// A record has two checksums: one of its body, and the property CRC of all its bytes. This file computes the
// second from the first, so that a large body is read once. A CRC is linear: the sum of A followed by B is the
// sum of B, plus that of A multiplied by x for each bit of B, modulo the CRC's polynomial.

// minJoinedBody is the size from which that multiplication is quicker than a second pass, bytes.
const minJoinedBody = 8 << 10

// summedBody is a record's body with its CRC-32, top bit included.
type summedBody struct {
	pos, size int
	sum       uint32
}

func sumBody(pos int, body []byte) summedBody {
	return summedBody{pos: pos, size: len(body), sum: crc32.ChecksumIEEE(body)}
}

// crc is CRC(body).
func (b summedBody) crc() uint32 { return b.sum & crcMask }

// crcAround is CRC(bytes) for bytes that hold the body at its position.
func (b summedBody) crcAround(bytes []byte) uint32 {
	if b.size < minJoinedBody {
		return CRC(bytes)
	}
	before := crc32.ChecksumIEEE(bytes[:b.pos])
	for bit := 0; b.size>>bit != 0; bit++ {
		if b.size>>bit&1 != 0 {
			before = multiply(before, byteShifts[bit])
		}
	}
	return crc32.Update(before^b.sum, crc32.IEEETable, bytes[b.pos+b.size:]) & crcMask
}

// byteShifts[n] is the factor that moves a sum past 2ⁿ bytes.
var byteShifts = func() (shifts [32]uint32) {
	shifts[0] = 1 << (31 - 8) // x⁸
	for n := 1; n < len(shifts); n++ {
		shifts[n] = multiply(shifts[n-1], shifts[n-1])
	}
	return shifts
}()

// multiply multiplies two polynomials modulo that of CRC-32. The top bit of each is its constant term.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b * (a >> 31)
		b = b>>1 ^ crc32.IEEE*(b&1)
	}
	return product
}
