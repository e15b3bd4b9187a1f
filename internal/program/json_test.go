package program

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestPrintableJSONKeepsEveryCharacterAndShowsNoControl(t *testing.T) {
	var all strings.Builder
	for r := rune(0); r <= utf8.MaxRune; r++ {
		if r < 0x3000 || r%97 == 0 {
			all.WriteRune(r)
		}
	}
	var out bytes.Buffer
	if err := json.NewEncoder(PrintableJSON(&out)).Encode(all.String()); err != nil {
		t.Fatal(err)
	}
	for _, r := range strings.TrimSuffix(out.String(), "\n") {
		if !strconv.IsGraphic(r) {
			t.Fatalf("%U is raw", r)
		}
	}
	var back string
	if err := json.Unmarshal(out.Bytes(), &back); err != nil || back != all.String() {
		t.Fatalf("the text has changed: %v", err)
	}
	if !strings.Contains(out.String(), "é") {
		t.Error("a letter is escaped")
	}
}
