// Package mutants holds named wrong variants of the product. Each is one small
// textual change, or a few that belong together, applied when a drill binary is
// built with go build -overlay, so that product code carries none of them. A sweep
// must kill every mutant: one that survives is a hole in the drills or the judges.
//
// The unchanged product must pass the seed that kills. A mutant that few seeds kill names a plan of the
// corpus, which must kill it. Mutants that change only function bodies share one build. Any other
// gets its own, DIR/NAME. A mutant that is tried alone without --keep is always active in its binary.
//
// "make mutants" leaves out those that only an exhaustive search kills, and the known survivors, which
// only a unit test kills. drill mutants NAME tries any one.
//
// "make mutants" lists those that die only at a seed which .ci/run leaves out. With --random, drill mutants tries
// random worlds in place of a mutant's drills.
package mutants
