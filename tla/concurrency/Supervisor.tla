------------------------------ MODULE Supervisor ------------------------------
(***************************************************************************)
(* A supervision tree of Erlang/OTP. The code is the crate `concurrency`.  *)
(*                                                                         *)
(* Each place holds at most one process, and counts its lives. A link is   *)
(* named by the life of its supervisor. Signals are never lost. They have  *)
(* no order here, so a supervisor may read its mailbox in any order. The   *)
(* spec has no clock: a time limit or a period may end at any moment.      *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

(* Tree[p] has these fields:                                               *)
(*   parent      a place, or "none" for the root                           *)
(*   rank        siblings start in the order of their ranks                *)
(*   restart     "permanent", "transient" or "temporary"                   *)
(*   shutdown    "infinity", "limit" or "brutal_kill"                      *)
(*   strategy    "one_for_one", "one_for_all" or "rest_for_one"            *)
(*   intensity   the most restarts within a period                         *)
CONSTANT Tree

VARIABLES
    proc,      \* proc[p]: the current or last process of the place p
    sup,       \* sup[s]: the plan of the supervisor at s, and its count of restarts
    pid,       \* pid[c]: the life of c that its supervisor believes to run, or 0
    signals

vars == <<proc, sup, pid, signals>>

Place == DOMAIN Tree
Children(s) == {c \in Place : Tree[c].parent = s}
IsRoot(p) == Tree[p].parent = "none"
Before(a, b) == Tree[a].rank < Tree[b].rank

(* A supervisor stops the children in `stop`, and then starts those in     *)
(* `start`. It waits for the child in `waits`, and `retry` has the         *)
(* children that failed to start.                                          *)
NoPlan == [stop |-> {}, start |-> {}, waits |-> {}, retry |-> {}, restarts |-> 0]

(* A process is stopping once its `reason` is not "none".                  *)
Init == /\ proc = [p \in Place |-> [life |-> 0, link |-> 0, alive |-> FALSE, acked |-> FALSE, reason |-> "none"]]
        /\ sup = [p \in Place |-> NoPlan]
        /\ pid = [p \in Place |-> 0]
        /\ signals = {}

(* A signal travels between the place `child` and its supervisor. Signals  *)
(* to the child are "start", "stop" and "kill". Signals from the child are *)
(* "started", "failed", and the reason of an exit.                         *)
Signal(type, child, link, life) == [type |-> type, child |-> child, link |-> link, life |-> life]
Reasons == {"normal", "shutdown", "error", "killed"}

ToParent(type, p) == IF IsRoot(p) THEN {} ELSE {Signal(type, p, proc[p].link, proc[p].life)}
FromParent(type, p) == Signal(type, p, proc[p].link, proc[p].life)
ToChild(type, s, c) == Signal(type, c, proc[s].life, pid[c])
Exits(s, c) == {m \in signals : m.type \in Reasons /\ m.child = c /\ m.link = proc[s].life /\ m.life = pid[c]}

IsIdle(p) == proc[p].alive /\ sup[p].stop = {} /\ sup[p].start = {}
ReadsMail(p) == IsIdle(p) /\ proc[p].acked /\ proc[p].reason = "none"
Up(some) == {c \in some : pid[c] # 0}

IsOrphan(p) == /\ proc[p].alive
               /\ ~IsRoot(p)
               /\ ~(proc[Tree[p].parent].alive /\ proc[Tree[p].parent].life = proc[p].link)

------------------------------------------------------------------------------
(* The life of a process.                                                  *)

(* The root needs no signal, because an operator starts it.                *)
Spawn(p, link) ==
    /\ ~proc[p].alive
    /\ IF IsRoot(p) THEN link = 0 ELSE Signal("start", p, link, 0) \in signals
    /\ proc' = [proc EXCEPT ![p] = [life |-> @.life + 1, link |-> link, alive |-> TRUE, acked |-> FALSE, reason |-> "none"]]
    /\ sup' = [sup EXCEPT ![p] = [NoPlan EXCEPT !.start = Children(p)]]
    /\ signals' = signals \ {Signal("start", p, link, 0)}
    /\ UNCHANGED pid

Refuse(p, link) ==
    /\ proc[p].alive
    /\ Signal("start", p, link, 0) \in signals
    /\ signals' = (signals \ {Signal("start", p, link, 0)}) \cup {Signal("failed", p, link, 0)}
    /\ UNCHANGED <<proc, sup, pid>>

Ack(p) ==
    /\ IsIdle(p) /\ ~proc[p].acked /\ proc[p].reason = "none"
    /\ proc' = [proc EXCEPT ![p].acked = TRUE]
    /\ signals' = signals \cup ToParent("started", p)
    /\ UNCHANGED <<sup, pid>>

(* The process plans to stop all of its children, and then to exit.        *)
ShutDown(p, reason, children) ==
    /\ proc' = [proc EXCEPT ![p].reason = reason]
    /\ sup' = [sup EXCEPT ![p] = [NoPlan EXCEPT !.stop = Up(children), !.restarts = sup[p].restarts]]

Terminate(p, reason) ==
    /\ ReadsMail(p)
    /\ \/ reason = "shutdown" /\ FromParent("stop", p) \in signals
       \/ reason = "killed" /\ IsOrphan(p)
    /\ ShutDown(p, reason, Children(p))
    /\ UNCHANGED <<pid, signals>>

(* A process that ends before its Ack has failed to start. Its children    *)
(* learn of its end through IsOrphan.                                      *)
End(p, reason) ==
    /\ proc' = [proc EXCEPT ![p].alive = FALSE, ![p].acked = FALSE, ![p].reason = "none"]
    /\ sup' = [sup EXCEPT ![p] = NoPlan]
    /\ pid' = [c \in Place |-> IF Tree[c].parent = p THEN 0 ELSE pid[c]]
    /\ signals' = (signals \ {FromParent("stop", p), FromParent("kill", p)})
                      \cup ToParent(IF proc[p].acked THEN reason ELSE "failed", p)

Exit(p, reason) == IsIdle(p) /\ proc[p].reason = reason /\ End(p, reason)

Die(p) == proc[p].alive /\ FromParent("kill", p) \in signals /\ End(p, "killed")

Crash(p, reason) ==
    /\ proc[p].alive
    /\ reason \in IF Children(p) = {} THEN {"normal", "error"} ELSE {"killed"}
    /\ End(p, reason)

------------------------------------------------------------------------------
(* A supervisor carries out its plan, one child at a time.                 *)

StartsNext(s, c) == sup[s].stop = {} /\ c \in sup[s].start /\ \A d \in sup[s].start : ~Before(d, c)
StopsNext(s, c) == c \in sup[s].stop /\ \A d \in sup[s].stop : ~Before(c, d)

StartChild(s, c) ==
    /\ StartsNext(s, c) /\ sup[s].waits = {}
    /\ sup' = [sup EXCEPT ![s].waits = {c}]
    /\ signals' = signals \cup {Signal("start", c, proc[s].life, 0)}
    /\ UNCHANGED <<proc, pid>>

Answers(type, s, c) == {m \in signals : m.type = type /\ m.child = c /\ m.link = proc[s].life}

ChildStarted(s, c) ==
    /\ c \in sup[s].waits
    /\ \E m \in Answers("started", s, c) : pid' = [pid EXCEPT ![c] = m.life] /\ signals' = signals \ {m}
    /\ sup' = [sup EXCEPT ![s].waits = {}, ![s].start = @ \ {c}]
    /\ UNCHANGED proc

StartFailed(s, c) ==
    /\ c \in sup[s].waits
    /\ \E m \in Answers("failed", s, c) : signals' = signals \ {m}
    /\ IF proc[s].acked
       THEN sup' = [sup EXCEPT ![s].waits = {}, ![s].start = {}, ![s].retry = @ \cup {c}] /\ UNCHANGED proc
       ELSE ShutDown(s, "shutdown", Children(s))
    /\ UNCHANGED pid

StopChild(s, c) ==
    /\ StopsNext(s, c) /\ sup[s].waits = {}
    /\ sup' = [sup EXCEPT ![s].waits = {c}]
    /\ signals' = signals \cup {ToChild(IF Tree[c].shutdown = "brutal_kill" THEN "kill" ELSE "stop", s, c)}
    /\ UNCHANGED <<proc, pid>>

KillChild(s, c) ==
    /\ c \in sup[s].waits /\ c \in sup[s].stop /\ Tree[c].shutdown = "limit"
    /\ ToChild("kill", s, c) \notin signals
    /\ signals' = signals \cup {ToChild("kill", s, c)}
    /\ UNCHANGED <<proc, sup, pid>>

(* A child that has ended by itself needs no StopChild.                    *)
ChildStopped(s, c) ==
    /\ StopsNext(s, c) /\ Exits(s, c) # {}
    /\ sup' = [sup EXCEPT ![s].waits = {}, ![s].stop = @ \ {c}]
    /\ pid' = [pid EXCEPT ![c] = 0]
    /\ signals' = (signals \ Exits(s, c)) \ {ToChild("stop", s, c), ToChild("kill", s, c)}
    /\ UNCHANGED proc

------------------------------------------------------------------------------
(* An idle supervisor decides what follows from the exit of a child.       *)

RestartsAfter(c, reason) ==
    \/ Tree[c].restart = "permanent"
    \/ Tree[c].restart = "transient" /\ reason \notin {"normal", "shutdown"}

NeedsRestart(s, c) == c \in sup[s].retry \/ \E m \in Exits(s, c) : RestartsAfter(c, m.type)

Group(s, c) ==
    {d \in Children(s) : \/ d = c
                         \/ Tree[s].strategy = "one_for_all"
                         \/ Tree[s].strategy = "rest_for_one" /\ Before(c, d)}

Forget(s, c) == pid' = [pid EXCEPT ![c] = 0] /\ signals' = signals \ Exits(s, c)

RestartChild(s, c) ==
    /\ ReadsMail(s) /\ NeedsRestart(s, c)
    /\ sup[s].restarts < Tree[s].intensity
    /\ sup' = [sup EXCEPT ![s].stop = Up(Group(s, c) \ {c}),
                          ![s].start = {d \in Group(s, c) : Tree[d].restart # "temporary"},
                          ![s].retry = @ \ Group(s, c),
                          ![s].restarts = @ + 1]
    /\ Forget(s, c)
    /\ UNCHANGED proc

GiveUp(s, c) ==
    /\ ReadsMail(s) /\ NeedsRestart(s, c)
    /\ sup[s].restarts >= Tree[s].intensity
    /\ ShutDown(s, "shutdown", Children(s) \ {c})
    /\ Forget(s, c)

LetGo(s, c) ==
    /\ ReadsMail(s)
    /\ \E m \in Exits(s, c) : ~RestartsAfter(c, m.type)
    /\ Forget(s, c)
    /\ UNCHANGED <<proc, sup>>

Expire(s) ==
    /\ sup[s].restarts > 0
    /\ sup' = [sup EXCEPT ![s].restarts = @ - 1]
    /\ UNCHANGED <<proc, pid, signals>>

------------------------------------------------------------------------------
Links(p) == {0} \cup {m.link : m \in {n \in signals : n.type = "start" /\ n.child = p}}

Next == \E p \in Place :
            \/ \E link \in Links(p) : Spawn(p, link) \/ Refuse(p, link)
            \/ \E reason \in Reasons : Terminate(p, reason) \/ Exit(p, reason) \/ Crash(p, reason)
            \/ Ack(p) \/ Die(p) \/ Expire(p)
            \/ \E c \in Children(p) :
                  \/ StartChild(p, c) \/ ChildStarted(p, c) \/ StartFailed(p, c)
                  \/ StopChild(p, c) \/ KillChild(p, c) \/ ChildStopped(p, c)
                  \/ RestartChild(p, c) \/ GiveUp(p, c) \/ LetGo(p, c)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* The properties look at the processes that really run, and not at pid.   *)
RunsUnder(s, c) == proc[c].alive /\ proc[c].link = proc[s].life
Starting == {m \in signals : m.type = "start" /\ proc[Tree[m.child].parent].life = m.link}

(* A supervisor never starts a child that it has running.                  *)
OneLife == \A m \in Starting : ~RunsUnder(Tree[m.child].parent, m.child)

(* A child starts after all earlier siblings have had their first start.   *)
(* Unless the strategy is one_for_one, no later sibling runs meanwhile.    *)
StartOrder == \A m \in Starting : LET s == Tree[m.child].parent IN \A d \in Children(s) :
                  /\ Before(d, m.child) => proc[d].link = m.link
                  /\ (Before(m.child, d) /\ Tree[s].strategy # "one_for_one") => ~RunsUnder(s, d)

StopOrder == \A s \in Place : \A c \in sup[s].waits \cap sup[s].stop : \A d \in Children(s) :
                 Before(c, d) => ~RunsUnder(s, d)

TemporaryOnce == \A m \in Starting : Tree[m.child].restart = "temporary" => proc[m.child].link # m.link

(* An idle supervisor has each permanent child, or a reason to act.        *)
Supervised == \A s \in Place : \A c \in Children(s) :
                  (ReadsMail(s) /\ sup[s].retry = {} /\ Tree[c].restart = "permanent")
                      => (RunsUnder(s, c) \/ Exits(s, c) # {})

Intensity == \A s \in Place : sup[s].restarts \in 0..Tree[s].intensity

(* This holds only as long as no supervisor is killed.                     *)
NoOrphan == \A p \in Place : ~IsOrphan(p)

(* A supervisor that reads the exit of a child that is not permanent makes *)
(* a restart, or gives up, exactly if a transient child has crashed.       *)
TransientAfterCrash ==
    [][\A m \in signals \ signals' : \A s \in {Tree[m.child].parent} :
           (m.type \in Reasons /\ Tree[m.child].restart # "permanent" /\ m.child \notin sup[s].stop)
               => ((sup'[s].restarts > sup[s].restarts \/ proc'[s].reason # "none")
                       <=> (Tree[m.child].restart = "transient" /\ m.type \in {"error", "killed"}))]_vars

(* A start never replaces a process that still runs, not even an orphan.   *)
NoProcessIsReplaced == [][\A p \in Place : proc[p].alive => proc'[p].life = proc[p].life]_vars

(* A restart stops only the siblings that the strategy names.              *)
OthersRunOn ==
    [][\A s \in Place : sup'[s].restarts > sup[s].restarts => \A d \in sup'[s].stop :
           \/ Tree[s].strategy = "one_for_all"
           \/ Tree[s].strategy = "rest_for_one" /\ \E c \in sup'[s].start \ sup'[s].stop : Tree[c].rank < Tree[d].rank]_vars

(* A process begins to stop only if its supervisor asks it to or is gone,  *)
(* if it fails to start, or if it has used up its restarts.                *)
StopsHaveACause ==
    [][\A p \in Place : (proc[p].reason = "none" /\ proc'[p].reason # "none") =>
           \/ ~IsRoot(p) /\ proc'[p].reason = "shutdown" /\ FromParent("stop", p) \in signals
           \/ ~IsRoot(p) /\ proc'[p].reason = "killed" /\ ~(proc[Tree[p].parent].alive /\ RunsUnder(Tree[p].parent, p))
           \/ /\ Children(p) # {} /\ (signals' # signals \/ sup[p].retry # {})
              /\ ~proc[p].acked \/ sup[p].restarts >= Tree[p].intensity]_vars

(* A supervisor has asked a child to stop only while it waits for its end. *)
StopsAreAwaited ==
    \A m \in signals : \A s \in {Tree[m.child].parent} :
        (m.type \in {"stop", "kill"} /\ proc[s].alive /\ proc[s].life = m.link) => m.child \in sup[s].waits \cap sup[s].stop

(* Each answer to a start belongs to the start that is under way.          *)
AnswersAreAwaited ==
    \A m \in {n \in signals : n.type \in {"started", "failed"}} : \A s \in {Tree[m.child].parent} :
        m.link > 0 /\ ((proc[s].alive /\ proc[s].life = m.link) => m.child \in sup[s].waits \cap sup[s].start)

(* A supervisor with no plan knows exactly the children that run, or whose *)
(* exits it has yet to read. A dead one knows nothing.                     *)
KnowsItsChildren ==
    \A s \in Place : \A c \in Children(s) :
        /\ ~proc[s].alive => (pid[c] = 0 /\ sup[s] = NoPlan)
        /\ (proc[s].alive /\ sup[s].stop \cup sup[s].start = {}) =>
               (pid[c] # 0 <=> (RunsUnder(s, c) \/ \E m \in signals : m.child = c /\ m.link = proc[s].life))
==============================================================================
