package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// serviceInCgroup finds the name of the service that a process belongs to.
	serviceInCgroup = regexp.MustCompile(`(?m)/([^/\n]+)\.service$`)
	// packagedService matches the package's units, and copies of them such as lockstep-broker-b.
	packagedService = regexp.MustCompile(`^lockstep-(broker|controller|namesrv)`)
)

// systemdService is what a process can see of the service that it runs in. It is empty outside systemd.
type systemdService struct {
	cgroup    string // the text of /proc/self/cgroup
	mountInfo string // the text of /proc/self/mountinfo
}

func underSystemd() bool { return os.Getenv("INVOCATION_ID") != "" }

func currentService() systemdService {
	if !underSystemd() {
		return systemdService{}
	}
	// Without /proc nothing is known, and so nothing is refused.
	cgroup, _ := os.ReadFile("/proc/self/cgroup")
	mountInfo, _ := os.ReadFile("/proc/self/mountinfo")
	return systemdService{cgroup: string(cgroup), mountInfo: string(mountInfo)}
}

// deletion says when the system deletes a path, which has no symbolic links. It returns "" if the path
// lasts, or if the service is not one of ours: a CI runner is a service too, and its tests belong in /tmp.
func (s systemdService) deletion(path string) string {
	name := serviceInCgroup.FindStringSubmatch(s.cgroup) // nil if a cgroup namespace hides it
	if name != nil && !packagedService.MatchString(name[1]) {
		return ""
	}
	mountPoint, source := s.mountOf(path)
	onOwnVolume := strings.HasPrefix(mountPoint, "/tmp/")
	switch {
	case strings.Contains(source, "/systemd-private-"):
		return "systemd deletes this service's " + mountPoint + " at every stop (PrivateTmp)"
	case name != nil && isWithin(path, "/tmp") && !onOwnVolume:
		return "/tmp is cleared at boot"
	}
	return ""
}

// mountOf returns the mount that holds a path, and the directory of its file system that is mounted there.
func (s systemdService) mountOf(path string) (mountPoint, source string) {
	const sourceField, pointField = 3, 4
	for line := range strings.Lines(s.mountInfo) {
		fields := strings.Fields(line)
		// A later mount hides the earlier ones at and below its place. The root can be listed anywhere.
		if len(fields) > pointField && fields[pointField] != "/" && isWithin(path, fields[pointField]) {
			mountPoint, source = fields[pointField], fields[sourceField]
		}
	}
	return mountPoint, source
}

func isWithin(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// resolveLinks follows the symbolic links in the part of a path that exists.
func resolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(resolveLinks(parent), filepath.Base(path))
}

// temporaryPathAdvice explains that a key names a place which will be deleted, or returns "".
func temporaryPathAdvice(key, path string) string {
	when := currentService().deletion(resolveLinks(path))
	if when == "" {
		return ""
	}
	return key + "=" + path + " would be lost, because " + when + ": choose a place in /var/lib/lockstep, and move any data there"
}

// refuseTemporaryStore refuses a store that would not survive a restart or a reboot.
func (c *conf) refuseTemporaryStore(key, path string) {
	if advice := temporaryPathAdvice(key, path); advice != "" {
		c.Problemf("%s", advice)
	}
}

// readOnlyAdvice is the remedy for a store on a read-only mount.
func readOnlyAdvice() string {
	const remount = "mount its volume for writing"
	if !underSystemd() {
		return remount
	}
	return "a unit's ProtectSystem makes /usr, /boot and /etc read-only: for a store there, create its directory, " +
		"run systemctl edit on the unit, and add ReadWritePaths=DIRECTORY under [Service]; elsewhere, " + remount
}
