----------------------------- MODULE MovableTree -----------------------------
(* A tree of folders that replicas move concurrently (Kleppmann, Mulligan, *)
(* Gomes and Beresford, A Highly-Available Move Operation for Replicated   *)
(* Trees, 2021). The code is `crdt/src/tree.rs`.                           *)
(*                                                                         *)
(* Two moves that are each safe may together make a cycle. So a replica    *)
(* makes all moves in the order of their stamps, and skips each that would *)
(* put a folder into itself. A late move may change what is skipped.       *)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Replica,        \* a set of numbers, whose order breaks ties
    Folder,
    Root            \* at first, all folders are directly in it

VARIABLES
    moves,          \* moves[r]: the moves that have reached r
    tree            \* tree[r][f]: the parent of the folder f at r

vars == <<moves, tree>>

IsEarlier(a, b) == a.time < b.time \/ (a.time = b.time /\ a.by < b.by)

\* This returns up to n of the folders above f in the tree t.
RECURSIVE Above(_, _, _)
Above(t, f, n) == IF f = Root \/ n = 0 THEN {} ELSE {t[f]} \cup Above(t, t[f], n - 1)
Ancestors(t, f) == Above(t, f, Cardinality(Folder))

MakesCycle(t, m) == m.child \in {m.parent} \cup Ancestors(t, m.parent)

RECURSIVE Replay(_, _)
Replay(t, rest) ==
    IF rest = {} THEN t
    ELSE LET m == CHOOSE a \in rest : \A b \in rest : ~IsEarlier(b, a)
         IN  Replay(IF MakesCycle(t, m) THEN t ELSE [t EXCEPT ![m.child] = m.parent], rest \ {m})

Flat == [f \in Folder |-> Root]

Init == /\ moves = [r \in Replica |-> {}]
        /\ tree = [r \in Replica |-> Flat]

Learn(r, new) == /\ moves' = [moves EXCEPT ![r] = @ \cup new]
                 /\ tree' = [tree EXCEPT ![r] = Replay(Flat, moves[r] \cup new)]

\* The Lamport times of a replica's moves have no gaps.
NextTime(r) == Cardinality({m.time : m \in moves[r]}) + 1

Move(r, child, parent) == Learn(r, {[time |-> NextTime(r), by |-> r, child |-> child, parent |-> parent]})

\* r receives the state of s, at any time and any number of times.
Merge(r, s) == Learn(r, moves[s])

Next == \E r \in Replica : \/ \E child \in Folder, parent \in Folder \cup {Root} : Move(r, child, parent)
                           \/ \E s \in Replica : Merge(r, s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* From every folder, the parents lead to the root.                        *)
NoCycle == \A r \in Replica, f \in Folder : Root \in Ancestors(tree[r], f)

(* The last move is skipped only if its folder contains the target.        *)
LastMoveCounts ==
    \A r \in Replica : \A m \in moves[r] :
        (\A other \in moves[r] \ {m} : IsEarlier(other, m)) =>
            tree[r][m.child] = m.parent \/ MakesCycle(tree[r], m)

(* Replicas with the same moves have the same tree.                        *)
Convergence == \A r, s \in Replica : moves[r] = moves[s] => tree[r] = tree[s]
==============================================================================
