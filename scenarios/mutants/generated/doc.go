// Package generated measures how many bugs the gate finds, with mutants that nobody has chosen.
// It lists every mechanical change of the machines and the store, draws a sample, writes the sample
// into the source as switches of one build, and takes them through stages: random worlds and their habits, the corpus, the
// drills and the unit tests. Below, a world is any simulated run. The unit tests get only mutants
// that have changed a world, and run only the tests of their package and their daemon or store.
//
// The switches are calls of internal/mutation, which the product does not import. These are the
// operators:
//
//   - A call, an assignment or an "if" without "else" is skipped.
//   - An operand of && counts as true, or one of || as false.
//   - < and <= change places, or > and >=. x + 1 or x - 1 becomes "x".
//   - "min" and "max" change places. An offset, epoch, time or id gives way to another field or
//     variable of its type.
//   - The condition of an if or a case is negated.
//
// Texts, events, metrics, option tables, assertions and invariants are left out.
// scenarios/mutants/generated/filter.go recognizes them.
//
// The report gives each mutant one of four fates:
//
//   - Not reached. No world ran its code.
//   - No effect. Its code ran, and each world kept its hash and its verdict.
//   - Changed. A world went another way, and passed. These are the survivors. Some are harmless, such
//     as a time-out that ends a moment later.
//   - Killed. A world or a test failed, panicked or hung. A hang is a deadlock, 3 GiB of heap, or ten times the
//     world's CPU time plus 3 s. A changed habit of the random worlds (package habit) kills too.
//
// The rate is the killed among the changed and the killed. Survivors do not fail the command, and a
// seed that fails without a mutant is left out. A sample that has guided new checks gives too high a
// rate, so measure with a fresh seed. Without --stages, the survivors of the worlds go on to the corpus,
// the drills and the unit tests.
//
// The sample is one build, with a switch for each mutant. Each world first runs with all switches off,
// and notes which mutants would have decided otherwise. Only those are tried in it, and none after its
// death. Mutants that seldom change a run share one, which is repeated with each half if its hash
// differs. A kill is repeated in a new process. A mutant's name outlasts edits of other statements.
package generated
