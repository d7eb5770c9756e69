\* Proofs are skipped, so these modules have only the names that a spec may use outside them.

---- MODULE TLAPS ----
====

---- MODULE NaturalsInduction ----
EXTENDS Integers
LOCAL INSTANCE Primitives
NatInductiveDefHypothesis(a, b, C(_, _)) == NotBuiltIn("NatInductiveDefHypothesis")
NatInductiveDefConclusion(a, b, C(_, _)) == NotBuiltIn("NatInductiveDefConclusion")
FiniteNatInductiveDefHypothesis(a, b, C(_, _), d, e) == NotBuiltIn("FiniteNatInductiveDefHypothesis")
FiniteNatInductiveDefConclusion(a, b, C(_, _), d, e) == NotBuiltIn("FiniteNatInductiveDefConclusion")
====

---- MODULE WellFoundedInduction ----
EXTENDS NaturalsInduction
LOCAL INSTANCE Primitives
IsTransitivelyClosedOn(a, b) == NotBuiltIn("IsTransitivelyClosedOn")
IsWellFoundedOn(a, b) == NotBuiltIn("IsWellFoundedOn")
SetLessThan(a, b, c) == NotBuiltIn("SetLessThan")
WFDefOn(a, b, C(_, _)) == NotBuiltIn("WFDefOn")
OpDefinesFcn(a, b, C(_, _)) == NotBuiltIn("OpDefinesFcn")
WFInductiveDefines(a, b, C(_, _)) == NotBuiltIn("WFInductiveDefines")
WFInductiveUnique(a, B(_, _)) == NotBuiltIn("WFInductiveUnique")
TransitiveClosureOn(a, b) == NotBuiltIn("TransitiveClosureOn")
OpToRel(A(_, _), b) == NotBuiltIn("OpToRel")
PreImage(A(_), b, c) == NotBuiltIn("PreImage")
LexPairOrdering(a, b, c, d) == NotBuiltIn("LexPairOrdering")
LexProductOrdering(a, b, c) == NotBuiltIn("LexProductOrdering")
====

---- MODULE FiniteSetTheorems ----
EXTENDS FiniteSets, Sequences, Functions, WellFoundedInduction
LOCAL INSTANCE Primitives
FiniteSubsetsOf(a) == NotBuiltIn("FiniteSubsetsOf")
StrictSubsetOrdering(a) == NotBuiltIn("StrictSubsetOrdering")
====

---- MODULE SequenceTheorems ----
EXTENDS Sequences, Functions
====

---- MODULE BagsTheorems ----
EXTENDS Bags
====

---- MODULE FunctionTheorems ----
EXTENDS Functions, FiniteSets
====

---- MODULE FoldsTheorems ----
EXTENDS Folds, FiniteSets
====

---- MODULE FiniteSetsExtTheorems ----
EXTENDS FiniteSetsExt
====

---- MODULE SequencesExtTheorems ----
EXTENDS SequencesExt, WellFoundedInduction
====

---- MODULE GraphTheorems ----
EXTENDS Graphs
====
