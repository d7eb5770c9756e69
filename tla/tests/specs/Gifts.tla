---- MODULE Gifts ----
\* Two sets of model values are keys, values and fields, so that the cfgs test SYMMETRY and VIEW on nested values.
EXTENDS Naturals, Sequences, FiniteSets, TLC
CONSTANTS Person, Gift
VARIABLES owner, parcels, senders
vars == <<owner, parcels, senders>>
Init == owner \in [Gift -> Person] /\ parcels = {} /\ senders = <<>>
Send(gift, to) ==
    /\ to # owner[gift] /\ Cardinality(parcels) < 2
    /\ parcels' = parcels \cup {[gift |-> gift, to |-> to]}
    /\ senders' = IF Len(senders) < 2 THEN Append(senders, owner[gift]) ELSE senders
    /\ UNCHANGED owner
Open(parcel) == owner' = [owner EXCEPT ![parcel.gift] = parcel.to] /\ parcels' = parcels \ {parcel} /\ UNCHANGED senders
Next == (\E gift \in Gift, to \in Person : Send(gift, to)) \/ \E parcel \in parcels : Open(parcel)
Alike == Permutations(Person) \cup Permutations(Gift)
Present == <<owner, parcels>>
Few == Cardinality(parcels) <= 2
Early == TLCGet("level") < 4
====
