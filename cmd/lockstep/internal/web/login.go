package web

import (
	"crypto/tls"
	"net"
	"net/http"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire/acl"
)

// Access says how viewers reach the page. A page that has credentials must not lend them to
// strangers, so viewers log in with the same keys.
type Access struct {
	User   string // "" without a login
	secret acl.Secret
	https  *tls.Config
}

// AccessOf refuses a login that would cross the network in plaintext.
func AccessOf(ln net.Listener, client *remoting.Client) (Access, error) {
	if client.Credentials == nil {
		return Access{}, nil
	}
	as, err := client.Credentials()
	a := Access{User: as.AccessKey, secret: as.SecretKey}
	switch addr, _ := ln.Addr().(*net.TCPAddr); {
	case err != nil, a.User == "", addr != nil && addr.IP.IsLoopback():
	case as.TLS == nil || len(as.TLS.Certificates) == 0:
		err = remoting.UsageError("the status page's login needs HTTPS: listen on loopback, or add certFile and keyFile to the credentials")
	default:
		a.https = &tls.Config{Certificates: as.TLS.Certificates, MinVersion: tls.VersionTLS12}
	}
	return a, err
}

// Link tells a user how to open the page.
func (a Access) Link(addr net.Addr) string {
	scheme, login := "http", ""
	if a.https != nil {
		scheme = "https"
	}
	if a.User != "" {
		login = " (log in as " + a.User + ", with the secret key)"
	}
	return scheme + "://" + addr.String() + "/" + login
}

// protect wraps the server's handler and listener.
func (a Access) protect(server *http.Server, ln net.Listener) net.Listener {
	if a.User == "" {
		return ln
	}
	routes, policy := server.Handler, acl.Policy{Users: acl.Users{a.User: {Name: a.User, Secret: a.secret}}}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, password, _ := r.BasicAuth(); r.URL.Path == "/livez" || policy.MayMonitor(name, acl.Secret(password)) {
			routes.ServeHTTP(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="lockstep", charset="UTF-8"`)
		http.Error(w, "log in with the accessKey and secretKey that this page runs with", http.StatusUnauthorized)
	})
	if a.https != nil {
		return tls.NewListener(ln, a.https)
	}
	return ln
}
