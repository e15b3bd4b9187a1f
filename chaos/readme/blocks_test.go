package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

const (
	root    = "../.."
	english = "README.md"
	chinese = "README.zh-CN.md"
)

// block matches commands, and the output that is shown for them.
var block = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:\n```text\n(.*?)```\n)?")

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTranslationHasTheSameCommandsAndOutput(t *testing.T) {
	want, got := block.FindAllString(read(t, english), -1), block.FindAllString(read(t, chinese), -1)
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("%s has\n%s\nand %s has\n%s", english, want, chinese, got)
	}
}
