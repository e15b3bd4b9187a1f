package tidy

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	markdownLink = regexp.MustCompile(`\]\(([^):\s]+)\)`)
	citedPage    = regexp.MustCompile(`docs/[A-Za-z0-9/-]+\.md(#[a-z0-9-]+)?`)
	pageHeading  = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor  = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

func anchorsOf(page []byte) (anchors []string) {
	for _, m := range pageHeading.FindAllSubmatch(page, -1) {
		anchors = append(anchors, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(string(m[1])), ""), " ", "-"))
	}
	return anchors
}

// linksOf returns the paths that a page links to, or the manual's pages that another file cites.
func linksOf(root, path, text string) (links []string) {
	if filepath.Ext(path) != ".md" {
		for _, cited := range citedPage.FindAllString(text, -1) {
			links = append(links, filepath.Join(root, cited))
		}
		return links
	}
	for _, m := range markdownLink.FindAllStringSubmatch(text, -1) {
		if strings.HasPrefix(m[1], "#") {
			links = append(links, path+m[1])
		} else {
			links = append(links, filepath.Join(filepath.Dir(path), m[1]))
		}
	}
	return links
}

func TestLinksToTheManualResolve(t *testing.T) {
	const root = "../.."
	checked := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "testdata", "node_modules", "out", "bin"}, d.Name()):
			return filepath.SkipDir
		case d.IsDir() || !slices.Contains([]string{".md", ".go", ".yml", ".yaml", ".conf"}, filepath.Ext(path)):
			return nil
		}
		text, err := os.ReadFile(path)
		for _, link := range linksOf(root, path, string(text)) {
			checked++
			target, anchor, _ := strings.Cut(link, "#")
			_, missing := os.Stat(target)
			page, _ := os.ReadFile(target) // a folder has no text
			switch {
			case missing != nil:
				t.Errorf("%s: %v", path, missing)
			case anchor != "" && !slices.Contains(anchorsOf(page), anchor):
				t.Errorf("%s: %s has no section #%s", path, target, anchor)
			}
		}
		return err
	})
	if err != nil || checked < 100 {
		t.Fatalf("%d links were checked: %v", checked, err)
	}
}
