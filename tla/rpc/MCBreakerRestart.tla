-------------------------- MODULE MCBreakerRestart ---------------------------
(* A breaker is not on the disk.                                           *)
EXTENDS MCBreaker

\* A witness, which must fail: a restart of the caller closes an open breaker without a probe.
WitClosedUnprobed == [][breaker[k1].circuit = "Open" => breaker'[k1].circuit # "Closed"]_breaker
==============================================================================
