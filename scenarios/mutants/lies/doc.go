// Package lies falsifies the answers of simulated servers, to show which wrong answers the judges notice.
// "drill mutants --answers" tells each lie in a few random worlds.
//
// The list is derived. A request comes from a dispatch table, and types.go gives the types of its answer.
// A lie is named SERVER/REQUEST/WHAT, where WHAT is one of these:
//
//	refused       a success becomes a general failure
//	not-found     a success becomes the request's own "there is none"
//	empty         a success loses its body, or else its header
//	accepted      a refusal becomes an empty success
//	remark        the remark is another
//	offset        a header field has the next value
//	body.a.b      so has a field of the body, in one entry of each list on the way
//	body.a:missing, body.a:ghost   a list or table lacks an entry, or has one too many
//
// A lie that no judge needs to notice is free. free_broker.go and free_others.go list those, with the reasons.
//
// A falsified answer is well formed, and its checksums are right. It changes before any judge sees it.
package lies
