// Package plaintext undoes what editors, shells and web pages do to a text file.
package plaintext

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

var invisible = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\u00a0", " ", "\ufeff", "", "\u200b", "", "\x1a", "")

// Normalize returns text as UTF-8 with LF line ends and plain spaces, without byte order marks.
func Normalize(text []byte) string {
	return invisible.Replace(strings.ToValidUTF8(DecodeUTF16(text), "\ufffd"))
}

// DecodeUTF16 converts text that begins with a UTF-16 byte order mark.
func DecodeUTF16(text []byte) string {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(text, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(text, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	default:
		return string(text)
	}
	units := make([]uint16, len(text)/2)
	for i := range units {
		units[i] = order.Uint16(text[2*i:])
	}
	return string(utf16.Decode(units))
}
