------------------------- MODULE MCSupervisorStarts --------------------------
(* Crashes while the tree starts, orphans, and the end of a period.        *)
EXTENDS MCSupervisor

EarlyFault(p) == faults < MaxFaults /\ faults' = faults + 1 /\ \E reason \in Reasons : Crash(p, reason)
EarlyNext == (\E p \in Place : Work(p)) \/ (\E p \in Victims : EarlyFault(p))

\* Only the worker b is fair, so it cannot count on any supervisor.
EarlySpec == MCInit /\ [][EarlyNext]_mcvars /\ WF_mcvars(Work("b"))

\* A process that has ended does not begin to stop, whatever answers are still on their way to it.
OnlyLiveProcessesStop == \A p \in Place : proc[p].reason # "none" => proc[p].alive

\* A supervisor reports that it has started only when each child has, and it has restarted none by then.
StartsAreComplete ==
    [][\A s \in Place : (~proc[s].acked /\ proc'[s].acked) => (Up(Children(s)) = Children(s) /\ sup[s].restarts = 0)]_mcvars

\* The reason "shutdown" stands for an orderly stop, and a supervisor ends only in that way or by a kill.
ExitReasonsAreTrue ==
    [][\A m \in signals' \ signals : /\ m.type = "shutdown" => proc[m.child].reason = "shutdown"
                                     /\ m.type \in {"normal", "error"} => Children(m.child) = {}]_mcvars

\* An orphan ends by itself, whether or not its supervisor has been replaced.
OrphansEnd == IsOrphan("b") ~> ~IsOrphan("b")

\* A witness, which must fail: b is restarted more often than the intensity allows within one period.
WitNewPeriod == proc["b"].life <= 1 + Tree["top"].intensity
==============================================================================
