package launcher

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"lockstep/internal/properties"
	"lockstep/internal/security"
	"lockstep/node/host/mtls"
)

const (
	certificateLifetime = 365 * 24 * time.Hour
	caLifetime          = 10 * certificateLifetime
)

// Secrets is a directory with a CA, node certificates and an administrator.
type Secrets string

// Secrets is that directory of a secure cluster.
func (p *Plan) Secrets() Secrets { return Secrets(filepath.Join(p.Dir, "security")) }

// Of names the certificate of a node.
func (s Secrets) Of(node string) mtls.Files { return mtls.Files(filepath.Join(string(s), node)) }

// CA names the certificate authority.
func (s Secrets) CA() mtls.Files { return s.Of("ca") }

// Accounts is the nodes' aclFile.
func (s Secrets) Accounts() string { return filepath.Join(string(s), "plain_acl.yml") }

// Credentials is the administrator's file for tools.
func (s Secrets) Credentials() string { return filepath.Join(string(s), "tools.yml") }

// ConfLines turn all protection on for a node.
func (s Secrets) ConfLines(node string) []string {
	return []string{"tls.server.mode=enforcing", "tls.server.certPath=" + properties.Escape(s.Of(node).Cert()), "tls.server.keyPath=" + properties.Escape(s.Of(node).Key()),
		"tls.server.trustCertPath=" + properties.Escape(s.CA().Cert()), "aclEnable=true", "aclFile=" + properties.Escape(s.Accounts())}
}

func missing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// Provide writes what a node needs and the directory lacks.
func (s Secrets) Provide(node string) error {
	err := os.MkdirAll(string(s), 0o700)
	if err == nil && missing(s.CA().Cert()) {
		err = s.CA().CreateCA(caLifetime)
	}
	if err == nil && missing(s.Of(node).Cert()) {
		err = s.CA().Issue(s.Of(node), security.NodeUnit, certificateLifetime)
	}
	if err == nil && missing(s.Accounts()) {
		err = s.createAdmin(rand.Text())
	}
	if err != nil {
		return fmt.Errorf("make the credentials of %s: %w", node, err)
	}
	return nil
}

func (s Secrets) createAdmin(secret string) error {
	if err := os.WriteFile(s.Credentials(), []byte("accessKey: admin\nsecretKey: "+secret+"\ncaFile: ca.pem\n"), 0o600); err != nil {
		return err
	}
	return os.WriteFile(s.Accounts(), []byte("accounts:\n  - accessKey: admin\n    secretKey: "+secret+"\n    admin: true\n    clusterPerm: LoseData\n"), 0o600)
}
