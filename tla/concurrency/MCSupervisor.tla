----------------------------- MODULE MCSupervisor -----------------------------
(* Supervisor for the model checkers: trees, bounds and witnesses.         *)
EXTENDS Supervisor

CONSTANTS
    Victims,        \* the places whose processes may crash or finish
    MaxFaults       \* how many crashes and ends of periods there are in all

VARIABLE faults

mcvars == <<proc, sup, pid, signals, faults>>

Sup(parent, rank, shutdown, strategy, intensity) ==
    [parent |-> parent, rank |-> rank, restart |-> "permanent", shutdown |-> shutdown, strategy |-> strategy, intensity |-> intensity]
Worker(parent, rank, restart, shutdown) ==
    [parent |-> parent, rank |-> rank, restart |-> restart, shutdown |-> shutdown, strategy |-> "one_for_one", intensity |-> 0]

Types == [top |-> Sup("none", 1, "infinity", "one_for_all", 2),
          a |-> Worker("top", 2, "permanent", "infinity"),
          b |-> Worker("top", 3, "transient", "brutal_kill"),
          c |-> Worker("top", 4, "temporary", "infinity")]

Rest == [top |-> Sup("none", 1, "infinity", "rest_for_one", 1),
         a |-> Worker("top", 2, "permanent", "infinity"),
         b |-> Worker("top", 3, "permanent", "infinity"),
         c |-> Worker("top", 4, "permanent", "limit")]

Apart == [top |-> Sup("none", 1, "infinity", "one_for_one", 2),
          a |-> Worker("top", 2, "transient", "infinity"),
          b |-> Worker("top", 3, "temporary", "infinity"),
          c |-> Worker("top", 4, "permanent", "infinity")]

(* The supervisor mid has the worker b. Its own shutdown is the parameter. *)
Nested(shutdown) == [top |-> Sup("none", 1, "infinity", "one_for_all", 2),
                     mid |-> Sup("top", 2, shutdown, "one_for_one", 0),
                     a |-> Worker("top", 3, "permanent", "infinity"),
                     b |-> Worker("mid", 4, "permanent", "infinity")]
Unlimited == Nested("infinity")
Limited == Nested("limit")

MCInit == Init /\ faults = 0

(* The root starts only once. Faults begin when the tree has started.      *)
Work(p) ==
    /\ \/ \E link \in Links(p) : ((~IsRoot(p) \/ proc[p].life = 0) /\ Spawn(p, link)) \/ Refuse(p, link)
       \/ \E reason \in {"shutdown", "killed"} : Terminate(p, reason) \/ Exit(p, reason)
       \/ Ack(p) \/ Die(p)
       \/ \E c \in Children(p) :
             \/ StartChild(p, c) \/ ChildStarted(p, c) \/ StartFailed(p, c)
             \/ StopChild(p, c) \/ KillChild(p, c) \/ ChildStopped(p, c)
             \/ RestartChild(p, c) \/ GiveUp(p, c) \/ LetGo(p, c)
    /\ UNCHANGED faults

Fault(p) ==
    /\ faults < MaxFaults /\ proc["top"].acked
    /\ Expire(p) \/ (p \in Victims /\ \E reason \in Reasons : Crash(p, reason))
    /\ faults' = faults + 1

MCNext == \E p \in Place : Work(p) \/ Fault(p)

MCSpec == MCInit /\ [][MCNext]_mcvars

(* For the cfg without a name. A bounded model ends somewhere, and TLC     *)
(* would call that a deadlock.                                             *)
EndlessSpec == MCInit /\ [][MCNext \/ UNCHANGED mcvars]_mcvars

------------------------------------------------------------------------------
(* Liveness: after the last fault, the tree runs again or has ended.       *)
(* A worker with a time limit may ignore the signal to stop.               *)
Deaf == {p \in Place : Children(p) = {} /\ Tree[p].shutdown = "limit"}
MCWork == (\E p \in Place : Work(p)) /\ \A p \in Deaf : proc'[p].reason = "none"
LiveSpec == MCInit /\ [][MCNext]_mcvars /\ WF_mcvars(MCWork)

IsUp == \A p \in Place :
            /\ Tree[p].restart = "permanent" => (proc[p].alive /\ proc[p].acked /\ proc[p].reason = "none")
            /\ sup[p].stop \cup sup[p].start \cup sup[p].retry = {}
            /\ Tree[p].parent # "none" => (proc[p].alive <=> pid[p] # 0)
HasEnded == faults > 0 /\ \A p \in Place : ~proc[p].alive

Settles == <>[](IsUp \/ HasEnded)

------------------------------------------------------------------------------
(* The witness: this must fail.                                            *)

\* One crash of a worker takes the whole tree down, because an orphan blocks each restart.
WitCollapse == proc["top"].reason = "none"
==============================================================================
