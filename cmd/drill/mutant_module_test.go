package main

import (
	"os"
	"strings"
	"testing"
)

func TestMutantsRecogniseAForeignModule(t *testing.T) {
	t.Chdir(t.TempDir())
	putFile(t, "go.mod", []byte("module app\n"))
	_, err := executeWords(mutantsCommand(), "ack-before-fsync --explain out")
	if err == nil || !strings.Contains(err.Error(), "inside Lockstep's repository") {
		t.Errorf("the error is %v", err)
	}
	if _, err := os.Stat("out"); err == nil {
		t.Error("the folder of --explain was created")
	}
}
