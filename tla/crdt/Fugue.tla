-------------------------------- MODULE Fugue --------------------------------
(* A sequence of letters (Weidner and Kleppmann, The Art of the Fugue,     *)
(* 2023). The code is `crdt/src/sequence.rs`.                              *)
(*                                                                         *)
(* Each letter is a left or right child of another, and the text is the    *)
(* in-order traversal of that tree. Deletion is left out, since a deleted  *)
(* letter keeps its place in the tree.                                     *)
EXTENDS Naturals, Sequences

CONSTANT Replica    \* a set of positive numbers, whose order breaks ties

(* letters[r] is the set of letters that have reached r. A letter has an   *)
(* `id` and a `place` in the tree. Only the promises read its other fields:*)
(* its neighbours `left` and `right` when it was typed, and the ids that   *)
(* its author `saw`.                                                       *)
VARIABLE letters

\* An id is a Lamport time and a replica. These two mark the ends of the text, and Root is the tree's root.
Root == <<0, 0>>
End  == <<0, 1>>
IsLater(a, b) == a[1] > b[1] \/ (a[1] = b[1] /\ a[2] > b[2])
Latest(ids) == CHOOSE a \in ids : \A b \in ids : ~IsLater(b, a)

Ids(r) == {x.id : x \in letters[r]}
Children(r, parent, side) == {x.id : x \in {y \in letters[r] : y.place = <<parent, side>>}}

\* This lists the subtrees of some siblings. A later sibling stands further left.
RECURSIVE Traverse(_, _)
Traverse(r, siblings) ==
    IF siblings = {} THEN <<>>
    ELSE LET id == Latest(siblings)
         IN  Traverse(r, Children(r, id, "left")) \o <<id>> \o Traverse(r, Children(r, id, "right"))
             \o Traverse(r, siblings \ {id})

Text(r) == Traverse(r, {Root}) \o <<End>>

Init == letters = [r \in Replica |-> {}]

\* This is the one rule in which Fugue differs from RGA, where a letter is always a right child.
Place(r, left, right) == IF Children(r, left, "right") = {} THEN <<left, "right">> ELSE <<right, "left">>

\* r types a letter between the positions i and i + 1 of its text.
Insert(r, i) ==
    LET left  == Text(r)[i]
        right == Text(r)[i + 1]
        id    == <<Latest(Ids(r) \cup {Root})[1] + 1, r>>
        new   == [id |-> id, place |-> Place(r, left, right), left |-> left, right |-> right, saw |-> Ids(r)]
    IN  letters' = [letters EXCEPT ![r] = @ \cup {new}]

\* r receives the state of s, at any time and any number of times.
Merge(r, s) == letters' = [letters EXCEPT ![r] = @ \cup letters[s]]

Gaps(r) == 1..(Len(Text(r)) - 1)

Next == \E r \in Replica : \/ \E i \in Gaps(r) : Insert(r, i)
                           \/ \E s \in Replica : Merge(r, s)

Spec == Init /\ [][Next]_letters

------------------------------------------------------------------------------
IsBetween(text, a, b, c) ==
    LET At(id) == CHOOSE i \in DOMAIN text : text[i] = id
    IN  At(a) < At(b) /\ At(b) < At(c)

(* Everywhere, a letter stays between the two between which it was typed.  *)
StaysInPlace ==
    \A r \in Replica : LET text == Text(r) IN \A x \in letters[r] : IsBetween(text, x.left, x.id, x.right)

(* y continues x if one author typed them in a row and side by side,       *)
(* forwards or backwards. No letter that is concurrent with x parts them.  *)
Continues(y, x) == y.id[2] = x.id[2] /\ y.saw = x.saw \cup {x.id} /\ x.id \in {y.left, y.right}

NoInterleaving ==
    \A r \in Replica : LET text == Text(r) IN \A x, y \in letters[r] : Continues(y, x) =>
        \A z \in letters[r] :
            IsBetween(text, x.id, z.id, y.id) \/ IsBetween(text, y.id, z.id, x.id) => x.id \in z.saw
==============================================================================
