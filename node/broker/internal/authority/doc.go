// Package authority decides who may write in controller mode: the link to the controllers,
// identity, role, lease and hand-over.
package authority
