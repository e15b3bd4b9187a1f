package program

import (
	"fmt"
	"io"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// PrintableJSON passes JSON on to w, with \u escapes for the characters that encoding/json leaves
// raw although they can steer a terminal: DEL, the C1 controls, and format characters such as the
// bidirectional ones. The JSON keeps its meaning. Each write must hold whole characters, as those
// of a json.Encoder do.
func PrintableJSON(w io.Writer) io.Writer { return jsonEscaper{w} }

type jsonEscaper struct{ to io.Writer }

// Write implements io.Writer.
func (e jsonEscaper) Write(text []byte) (int, error) {
	const del = 0x7f
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r < del || strconv.IsGraphic(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	if _, err := e.to.Write(out); err != nil {
		return 0, err
	}
	return len(text), nil
}
