---------------------------- MODULE MCMovableTree ----------------------------
(* The tree for the model checkers: bounds, witnesses, seeded bugs.        *)
EXTENDS MovableTree

CONSTANT MaxMoves

Made == UNION {moves[r] : r \in Replica}

\* A user moves a folder only to a new parent that their own tree allows.
MCMove(r, child, parent) ==
    /\ Cardinality(Made) < MaxMoves
    /\ ~MakesCycle(tree[r], [child |-> child, parent |-> parent])
    /\ tree[r][child] # parent
    /\ Move(r, child, parent)

MCNext == \E r \in Replica : \/ \E child \in Folder, parent \in Folder \cup {Root} : MCMove(r, child, parent)
                             \/ \E s \in Replica : Merge(r, s)

MCSpec == Init /\ [][MCNext]_vars

------------------------------------------------------------------------------
\* This witness must fail: a replica's own move is undone by a concurrent one of another folder.
WitUndone == ~\E r \in Replica : \E m \in moves[r] :
                 /\ m.by = r /\ tree[r][m.child] # m.parent
                 /\ \A other \in moves[r] \ {m} : other.child # m.child

\* The test for a cycle looks only one level above the target.
BugOneLevel(t, m) == m.child \in {m.parent} \cup Above(t, m.parent, 1)
==============================================================================
