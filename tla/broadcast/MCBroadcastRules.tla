-------------------------- MODULE MCBroadcastRules ---------------------------
(* What a failed disk means, and what best effort can do.                  *)
EXTENDS MCBroadcast

\* A server whose disk has failed neither sends nor delivers.
GoneAreStopped == [][\A s \in gone : log'[s] = log[s]]_vars

\* A message that only failed servers have is lost: it reaches nobody any more.
LostStaysLost ==
    [][\A p \in packets' \ packets : \E s \in Server \ gone : \E i \in DOMAIN log'[s] : log'[s][i] = p[2]]_vars

\* A witness, which must fail: all deliver a message, although nobody passes it on.
WitReachesAll == ~\E m \in Delivered(s1) : \A s \in Server : m \in Delivered(s)
==============================================================================
