package main

import (
	"net"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/properties"
)

func TestChooseIP(t *testing.T) {
	parse := func(list string) (addrs []net.Addr) {
		for _, text := range strings.Fields(list) {
			addrs = append(addrs, &net.IPNet{IP: net.ParseIP(text), Mask: net.CIDRMask(128, 128)})
		}
		return addrs
	}
	for _, c := range []struct{ all, down, want string }{
		{"127.0.0.1 169.254.0.1 10.0.0.1 192.0.2.9", "", "10.0.0.1"},
		{"127.0.0.1 10.0.0.1 192.0.2.9", "10.0.0.1", "192.0.2.9"},
		{"10.0.0.1 192.0.2.9 10.0.0.1", "10.0.0.1", "10.0.0.1"},
		{"2001:db8::9 192.0.2.9", "", "192.0.2.9"},
		{"::1 fe80::1 10.0.0.1 fd00::9 2001:db8::9", "10.0.0.1", "fd00::9"},
		{"127.0.0.1 ::1 fe80::1 10.0.0.1", "10.0.0.1", "127.0.0.1"},
	} {
		if got := chooseIP(parse(c.all), parse(c.down)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAdvertisedAddress(t *testing.T) {
	for _, c := range []struct {
		file, machine, want string
		warns               bool
	}{
		{"", "192.0.2.1", "192.0.2.1:10911", false},
		{"", "2001:db8::9", "[2001:db8::9]:10911", false},
		{"bindAddress=::", "192.0.2.1", "192.0.2.1:10911", false},
		{"bindAddress=192.0.2.9", "192.0.2.1", "192.0.2.9:10911", false},
		{"bindAddress=192.0.2.9\nbrokerIP1=mq", "192.0.2.1", "mq:10911", false},
		{"", loopbackIP, "127.0.0.1:10911", true},
		{"bindAddress=127.0.0.1", loopbackIP, "127.0.0.1:10911", false},
		{"brokerIP1=127.0.0.1", loopbackIP, "127.0.0.1:10911", false},
		{"brokerAddr=mq:1", loopbackIP, "mq:1", false},
	} {
		file, err := properties.Parse("broker.conf", []byte(c.file))
		if err != nil {
			t.Fatal(err)
		}
		conf := newConf("broker", file)
		conf.Machine.IP = func() string { return c.machine }
		if got := conf.Broker().Options.Address; got != c.want {
			t.Errorf("%+v: advertises %s", c, got)
		}
		warns := slices.ContainsFunc(conf.Notes, func(note string) bool { return strings.Contains(note, "brokerIP1") })
		if warns != c.warns {
			t.Errorf("%+v: the warnings are %q", c, conf.Notes)
		}
	}
}
