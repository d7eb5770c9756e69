----------------------------- MODULE RetryTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/rpc a behaviour of Retry and  *)
(* of Breaker? As in ../raft/RaftTrace.tla: `Trace` is data, one record    *)
(* per action, and the run is accepted if TraceNotAccepted is VIOLATED.    *)
(* Failures is 0 in a run without breakers.                                *)
(***************************************************************************)
EXTENDS Retry, Breaker, Sequences

CONSTANT Trace
VARIABLE l     \* the next record

Ev == Trace[l]

LinksOf(n) == {<<n, m>> : m \in Below(n)}
AllLinks == UNION {LinksOf(n) : n \in Node}

TraceInit == Init /\ BreakerInit /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Its(open) == {k \in open : k.serial = Ev.serial /\ k.call = Ev.call}
ItsTicket == <<Ev.serial, Ev.nth>>
ItsReceipts == IF "receipt" \in DOMAIN Ev THEN {Ev.receipt} ELSE {}

\* The two specs meet here: no attempt leaves past its breaker.
HasTicket(n) == Failures > 0 => ItsTicket \in breaker[<<n, Ev.to>>].current

Act(n) ==
    \/ Is("Restart") /\ Restart(n) /\ Reset(LinksOf(n))
    \/ Is("Open") /\ Open(n, Ev.serial, Ev.call) /\ UNCHANGED breaker
    \/ /\ Is("Attempt") /\ HasTicket(n) /\ UNCHANGED breaker
       /\ \E k \in Its(calls[n]) : Ev.nth = k.made + 1 /\ Attempt(n, k, Ev.to)
    \/ Is("End") /\ UNCHANGED breaker /\ \E k \in Its(calls[n]) : End(n, k, ItsReceipts)
    \/ Is("Begin") /\ Begin(n, Ev.serial, Ev.call) /\ UNCHANGED breaker
    \/ Is("Execute") /\ UNCHANGED breaker /\ \E j \in Its(running[n]) : Execute(n, j)
    \/ Is("Replay") /\ Replay(n, Ev.call, Ev.receipt) /\ UNCHANGED breaker
    \/ Is("Admit") /\ Admit(<<n, Ev.to>>, ItsTicket) /\ UNCHANGED vars
    \/ Is("Reject") /\ Reject(<<n, Ev.to>>) /\ UNCHANGED vars
    \/ Is("Report") /\ Report(<<n, Ev.to>>, ItsTicket, Ev.ok) /\ UNCHANGED vars
    \/ Is("Tick") /\ Tick(<<n, Ev.to>>) /\ UNCHANGED vars
    \* The step had no action, so its view must be the one from before.
    \/ Is("Look") /\ UNCHANGED vars /\ UNCHANGED breaker

\* The circuit after the action, and the view after the step, agree with the specs.
Post(n) ==
    /\ ("is" \in DOMAIN Ev) => breaker'[<<n, Ev.to>>].circuit = Ev.is
    /\ ("post" \in DOMAIN Ev) =>
        /\ Cardinality(calls'[n]) = Ev.post.calls
        /\ Cardinality({k \in LinksOf(n) : breaker'[k].circuit # "Closed"}) = Ev.post.tripped
        /\ Cardinality(running'[n]) = Ev.post.running
        /\ Cardinality(effects'[n]) = Ev.post.executed

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, breaker, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
