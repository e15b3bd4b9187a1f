package mtls

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// A certificate deserves a notice once it has less than maxNotice and less than one noticeShare of its life left.
// One that lives for about a month or less is renewed by an agent, and gets shortNoticeShare: Vault's agent waits
// until a tenth is left.
const (
	maxNotice        = 14 * 24 * time.Hour
	noticeShare      = 5
	shortLife        = 33 * 24 * time.Hour // Vault's default is 32 days
	shortNoticeShare = 20
)

func noticeTime(cert *x509.Certificate) time.Time {
	life := cert.NotAfter.Sub(cert.NotBefore)
	if life < shortLife {
		return cert.NotAfter.Add(-life / shortNoticeShare)
	}
	return cert.NotAfter.Add(-min(maxNotice, life/noticeShare))
}

// NoticeTime is the time after which ExpiryNotice has something to say.
func (id *Identity) NoticeTime() time.Time {
	first := slices.MinFunc(id.current.Load().chains, func(a, b *x509.Certificate) int { return noticeTime(a).Compare(noticeTime(b)) })
	return noticeTime(first)
}

// ExpiryNotice names the most urgent certificate in the node's own chains that should have been renewed, or returns "".
func (id *Identity) ExpiryNotice(now time.Time) string {
	var urgent *x509.Certificate
	for _, cert := range id.current.Load().chains {
		if now.After(noticeTime(cert)) && (urgent == nil || cert.NotAfter.Before(urgent.NotAfter)) {
			urgent = cert
		}
	}
	if urgent == nil {
		return ""
	}
	end := urgent.NotAfter.UTC().Format(time.RFC3339)
	if now.After(urgent.NotAfter) {
		return fmt.Sprintf("the certificate %s expired at %s, so new TLS connections and failovers fail", urgent.Subject, end)
	}
	return fmt.Sprintf("the certificate %s expires at %s", urgent.Subject, end)
}
