// Package userconf tests that drills and random worlds follow a user's configuration files. With any file that the daemons
// accept, a run must end soon, fail only for a broken promise, and say what it has changed or left out.
//
// TestEveryKey takes the keys from the daemons' option structs, so it tries a new key without an edit. If it fails for
// yours, let the generator, workload or judge ask Setup.View, and add the value to failedBefore.
package userconf
