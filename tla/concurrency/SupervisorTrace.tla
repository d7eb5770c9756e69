---------------------------- MODULE SupervisorTrace ----------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/concurrency a behaviour of    *)
(* Supervisor? As in ../raft/RaftTrace.tla: `Trace` is data, one record    *)
(* per action, and the run is accepted if TraceNotAccepted is VIOLATED.    *)
(***************************************************************************)
EXTENDS Supervisor, Sequences

CONSTANT Trace
VARIABLE l      \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Act(p) ==
    \* A node boots once, before its first process begins.
    \/ Is("Restart") /\ proc[p].life = 0 /\ UNCHANGED vars
    \/ Is("Spawn") /\ Spawn(p, Ev.link)
    \/ Is("Refuse") /\ Refuse(p, Ev.link)
    \/ Is("Ack") /\ Ack(p)
    \/ Is("Terminate") /\ Terminate(p, Ev.reason)
    \/ Is("Exit") /\ Exit(p, Ev.reason)
    \/ Is("Die") /\ Die(p)
    \/ Is("Crash") /\ Crash(p, Ev.reason)
    \/ Is("StartChild") /\ StartChild(p, Ev.child)
    \/ Is("ChildStarted") /\ ChildStarted(p, Ev.child)
    \/ Is("StartFailed") /\ StartFailed(p, Ev.child)
    \/ Is("StopChild") /\ StopChild(p, Ev.child)
    \/ Is("KillChild") /\ KillChild(p, Ev.child)
    \/ Is("ChildStopped") /\ ChildStopped(p, Ev.child)
    \/ Is("RestartChild") /\ RestartChild(p, Ev.child)
    \/ Is("GiveUp") /\ GiveUp(p, Ev.child)
    \/ Is("LetGo") /\ LetGo(p, Ev.child)
    \/ Is("Expire") /\ Expire(p)
    \* The step had no action, so its node must not have changed.
    \/ Is("Look") /\ UNCHANGED vars

\* No action reads a signal whose addressee has ended.
IsAwaited(m) ==
    LET parent == proc[Tree[m.child].parent]
    IN  \/ m.type = "start"
        \/ parent.alive /\ parent.life = m.link
        \/ m.type \in {"stop", "kill"} /\ proc[m.child].alive /\ proc[m.child].life = m.life

Tidy == /\ signals' = {m \in signals : IsAwaited(m)}
        /\ UNCHANGED <<proc, sup, pid, l>>

\* The node's view after the step must be what the spec says.
Post(p) == ("post" \in DOMAIN Ev) => /\ proc'[p].life = Ev.post.life
                                     /\ proc'[p].alive = Ev.post.alive
                                     /\ sup'[p].restarts = Ev.post.restarts

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
