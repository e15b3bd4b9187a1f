package aclfile

import "lockstep/node/wire/acl"

// Credentials is mqadmin's tools.yml, with more keys for TLS.
type Credentials struct {
	AccessKey                 string
	SecretKey                 acl.Secret
	CAFile, CertFile, KeyFile string
}

// ParseCredentials reads such a file.
func ParseCredentials(text []byte) (c Credentials, err error) {
	doc, err := document(text)
	if err == nil {
		err = fields(doc, map[string]reader{"accessKey": scalar(&c.AccessKey), "secretKey": scalar((*string)(&c.SecretKey)),
			"caFile": scalar(&c.CAFile), "certFile": scalar(&c.CertFile), "keyFile": scalar(&c.KeyFile)})
	}
	return c, err
}
