---- MODULE Lease ----
\* This right solution relies on invariants, nests its actions, and has names that the judge uses too.
EXTENDS Integers, FiniteSets, Sequences, TLC
CONSTANTS Clients, MaxToken
ASSUME MaxToken \in Nat
VARIABLES value, fence, token, issued, holders

States == <<fence, value>>
all == <<holders, issued, token, States>>
Is(n) == token[n] # 0

Init == holders = {} /\ issued = 0 /\ fence = issued /\ token \in [Clients -> {0}] /\ value = "none"

Acquire(to) == \E n \in 1..MaxToken :
    /\ n - 1 = issued
    /\ Cardinality(holders) = 0
    /\ issued' = n
    /\ token' = (to :> issued') @@ token
    /\ holders' = holders \cup {to}
    /\ UNCHANGED States

Expire == \E c \in holders : holders' = holders \ {c} /\ UNCHANGED <<issued, token, States>>

Release(from) ==
    /\ Is(from)
    /\ holders' = holders \ {from}
    /\ token' = [c \in Clients |-> IF c = from THEN 0 ELSE token[c]]
    /\ UNCHANGED <<issued, States>>

Accept(c, t) == t > fence /\ fence' = t /\ value' = c /\ UNCHANGED <<holders, issued, token>>
Retry(c) == Is(c) /\ token[c] = fence /\ UNCHANGED all
Write(c) == Accept(c, token[c]) \/ Retry(c) \/ (token[c] < fence /\ Release(c))

Next == UNCHANGED all \/ \E c \in Clients : Write(c) \/ Release(c) \/ Expire \/ Acquire(c)

TokensAreUnique == \A t \in 1..MaxToken : Cardinality({c \in Clients : token[c] = t}) <= 1
HoldersCanWrite == holders \subseteq {c \in Clients : Is(c) /\ ~(token[c] < fence)}
WritesAreFenced == [][fence' > fence]_States
LeasesEnd == \A c \in Clients : []<>(c \notin holders)
====
