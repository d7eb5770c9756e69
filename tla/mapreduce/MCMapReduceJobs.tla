--------------------------- MODULE MCMapReduceJobs ---------------------------
(* Two jobs that are open at once, and whose tasks have the same numbers.  *)
EXTENDS MCMapReduce

\* This is AllCount for every job.
EachJobCounts == \A id \in 1 .. jobs : (\A j \in open : j.id # id) =>
    \A t \in TasksOf([id |-> id, maps |-> Maps, reduces |-> Reduces]) : WasCarriedOut(t)
==============================================================================
