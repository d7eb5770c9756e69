---------------------------- MODULE BroadcastTrace ----------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/broadcast a behaviour of      *)
(* Broadcast? As in ../raft/RaftTrace.tla: `Trace` is data, one record per *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(*                                                                         *)
(* A message that is sent may reach anybody from then on; which links lost *)
(* it is not looked at.                                                    *)
(***************************************************************************)
EXTENDS Broadcast

CONSTANT Trace
VARIABLES
    l,         \* the next record
    sent,      \* sent[t]: the messages of t, in their order, on pages
    missing,   \* missing[s]: those of them that s has not delivered
    dropped    \* dropped[s]: how many messages Tidy has taken from the log of s

Ev == Trace[l]

TraceInit == /\ Init /\ l = 1
             /\ sent = [t \in Server |-> << <<>> >>]
             /\ missing = [s \in Server |-> {}]
             /\ dropped = [s \in Server |-> 0]

(* To append to a sequence copies it, so a long one is kept on pages. The  *)
(* last page is never full.                                                *)
Page == 64
Length(pages) == (Len(pages) - 1) * Page + Len(pages[Len(pages)])
At(pages, n) == pages[((n - 1) \div Page) + 1][((n - 1) % Page) + 1]
Added(pages, m) == LET more == [pages EXCEPT ![Len(pages)] = Append(@, m)]
                   IN  IF Len(pages[Len(pages)]) + 1 < Page THEN more ELSE Append(more, <<>>)

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

(* These replace Count and Delivered, which look at each message of a log. *)
(* An action asks only whether the messages of its record are delivered.   *)
QuickCount(s, t) == Length(sent[t]) - Cardinality({m \in missing[s] : m.from = t})

IsSent(m) == LET n == m.clock[m.from] IN 1 <= n /\ n <= Length(sent[m.from]) /\ At(sent[m.from], n) = m
QuickDelivered(s) ==
    {m \in (IF "message" \in DOMAIN Ev THEN {Ev.message} ELSE Ev.messages) : IsSent(m) /\ m \notin missing[s]}

Act(s) ==
    \/ Is("Restart") /\ UNCHANGED <<vars, sent, missing>>
    \/ /\ Is("Send") /\ Send(s, Server \ {s}) /\ log'[s][Len(log'[s])] = Ev.message
       /\ sent' = [sent EXCEPT ![s] = Added(@, Ev.message)]
       /\ missing' = [t \in Server |-> IF t = s THEN missing[t] ELSE missing[t] \cup {Ev.message}]
    \/ /\ Is("Deliver") /\ Deliver(s, Ev.message)
       /\ missing' = [missing EXCEPT ![s] = @ \ {Ev.message}]
       /\ UNCHANGED sent
    \/ Is("PassOn") /\ PassOn(s, Ev.to, Ev.messages) /\ UNCHANGED <<sent, missing>>
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED <<vars, sent, missing>>

\* No message is delivered twice, so whoever follows a long trace may drop the packets of those that are.
\* With the two replacements above, no action looks into a log.
Tidy == /\ packets' = {p \in packets : p[2] \in missing[p[1]]}
        /\ log' = [s \in Server |-> <<>>]
        /\ dropped' = [s \in Server |-> dropped[s] + Len(log[s])]
        /\ UNCHANGED <<gone, l, sent, missing>>

\* What was seen afterwards is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) => dropped[s] + Len(log'[s]) = Ev.post.delivered

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node) /\ UNCHANGED dropped

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l, sent, missing, dropped>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
