------------------------------- MODULE Bracha -------------------------------
(***************************************************************************)
(* Bracha's reliable broadcast (1987). The code is                         *)
(* subjects/byzantine/src/bracha.                                          *)
(*                                                                         *)
(* A claim [sender, number, value] says that one broadcast has this value. *)
(* Only correct servers have a state. Whatever a liar could send counts as *)
(* sent from the start, and whatever was sent may be received at any time. *)
(* Votes are on disk before they leave, so a crash changes nothing.        *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Server,
    Liar,           \* the servers that lie
    Claim           \* the claims that Next tries

VARIABLES
    echoed,         \* echoed[s]: the claims that s has echoed, including its own broadcasts
    ready,          \* ready[s]: the claims that s is ready for
    delivered       \* delivered[s]: the claims that s has delivered

vars == <<echoed, ready, delivered>>

Correct == Server \ Liar
N == Cardinality(Server)
F == (N - 1) \div 3
EchoQuorum == ((N + F) \div 2) + 1
Vouchers == F + 1
ReadyQuorum == 2 * F + 1

SameName(c, d) == c.sender = d.sender /\ c.number = d.number
IsNew(c, claims) == \A d \in claims : ~SameName(c, d)

(* The most votes for a claim that a server can have received. *)
Votes(c, cast) == Cardinality({s \in Correct : c \in cast[s]}) + Cardinality(Liar)

Init == /\ echoed = [s \in Correct |-> {}]
        /\ ready = [s \in Correct |-> {}]
        /\ delivered = [s \in Correct |-> {}]

------------------------------------------------------------------------------
Broadcast(s, c) ==
    /\ c.sender = s
    /\ IsNew(c, echoed[s])
    /\ echoed' = [echoed EXCEPT ![s] = @ \cup {c}]
    /\ UNCHANGED <<ready, delivered>>

IsAnnounced(c) == IF c.sender \in Liar THEN TRUE ELSE c \in echoed[c.sender]

Echo(s, c) ==
    /\ IsAnnounced(c) /\ IsNew(c, echoed[s])
    /\ echoed' = [echoed EXCEPT ![s] = @ \cup {c}]
    /\ UNCHANGED <<ready, delivered>>

Ready(s, c) ==
    /\ IsNew(c, ready[s])
    /\ (Votes(c, ready) >= Vouchers \/ Votes(c, echoed) >= EchoQuorum) = TRUE
    /\ ready' = [ready EXCEPT ![s] = @ \cup {c}]
    /\ UNCHANGED <<echoed, delivered>>

Deliver(s, c) ==
    /\ IsNew(c, delivered[s])
    /\ Votes(c, ready) >= ReadyQuorum
    /\ delivered' = [delivered EXCEPT ![s] = @ \cup {c}]
    /\ UNCHANGED <<echoed, ready>>

Next == \E s \in Correct, c \in Claim :
            \/ Broadcast(s, c)
            \/ Echo(s, c)
            \/ Ready(s, c)
            \/ Deliver(s, c)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* Correct servers never deliver different values for one broadcast. *)
Agreement == \A s, t \in Correct : \A c \in delivered[s], d \in delivered[t] : SameName(c, d) => c = d

(* They deliver nothing that a correct sender has not broadcast. *)
Integrity == \A s \in Correct : \A c \in delivered[s] : IsAnnounced(c)

(* When one has delivered, the correct servers alone bring all to deliver: *)
(* enough of them are ready to make the others ready, and together they    *)
(* are a quorum. So this is Totality, even if the liars fall silent.       *)
Totality == \A s \in Correct : \A c \in delivered[s] :
                /\ Cardinality({t \in Correct : c \in ready[t]}) >= Vouchers
                /\ \A t \in Correct : c \in ready[t] \/ IsNew(c, ready[t])
                /\ Cardinality(Correct) >= ReadyQuorum

(* All correct servers deliver each broadcast of a correct sender. *)
Validity == <>(\A c \in Claim, s \in Correct :
                   c.sender \in Correct => \E d \in delivered[s] : d.sender = c.sender /\ d.number = c.number)
==============================================================================
