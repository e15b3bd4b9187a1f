// Package names knows which topic and group names are legal or reserved, and the fixed
// limits of requests.
package names
