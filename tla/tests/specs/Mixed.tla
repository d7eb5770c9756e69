---- MODULE Mixed ----
\* Values of different kinds share a field and a variable, and TLC never compares them.
EXTENDS Naturals
VARIABLES lamp, sent, last

Change == [field : {"on"}, to : BOOLEAN] \cup [field : {"level"}, to : 1..2]
Init == lamp = [on |-> FALSE, level |-> 0] /\ sent = {} /\ last = "none"
Next == \E c \in Change : lamp' = [lamp EXCEPT ![c.field] = c.to] /\ sent' = sent \cup {c} /\ last' = c.to
Spec == Init /\ [][Next]_<<lamp, sent, last>>

TypeOK == /\ Sent:: sent \subseteq Change
          /\ \A c \in sent : Each(c):: c \in [field : {"level"}, to : Nat] \/ c.to \in BOOLEAN
====
