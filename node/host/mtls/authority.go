package mtls

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Files names a certificate and its key, by their path without the extension. Its methods make
// the certificates of a local cluster.
type Files string

// Cert is the path of the certificate.
func (f Files) Cert() string { return string(f) + ".pem" }

// Key is the path of the key.
func (f Files) Key() string { return string(f) + ".key" }

// CreateCA writes a new certificate authority to f.
func (f Files) CreateCA(lifetime time.Duration) error {
	return f.write(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, nil, lifetime)
}

// Issue writes a certificate for the loopback address, signed by the CA in f.
func (f Files) Issue(to Files, unit string, lifetime time.Duration) error {
	ca, err := tls.LoadX509KeyPair(f.Cert(), f.Key())
	if err != nil {
		return err
	}
	return to.write(&x509.Certificate{
		Subject:  pkix.Name{OrganizationalUnit: []string{unit}},
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, &ca, lifetime)
}

// write signs a new key with ca, or with itself if ca is nil.
func (f Files) write(cert *x509.Certificate, ca *tls.Certificate, lifetime time.Duration) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if ca == nil {
		ca = &tls.Certificate{Leaf: cert, PrivateKey: key}
	}
	cert.Subject.CommonName = filepath.Base(string(f))
	cert.NotBefore, cert.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(lifetime)
	certDER, err := x509.CreateCertificate(rand.Reader, cert, ca.Leaf, &key.PublicKey, ca.PrivateKey)
	if err != nil {
		return err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := os.WriteFile(f.Key(), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600); err != nil {
		return err
	}
	return os.WriteFile(f.Cert(), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), 0o644)
}
