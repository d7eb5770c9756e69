-------------------------- MODULE MCConsensusRules ---------------------------
(* What AtMostOne, which looks at one state, leaves open.                  *)
EXTENDS Consensus

\* A value that is chosen stays chosen.
ChoiceIsFinal == [][chosen \subseteq chosen']_chosen
==============================================================================
