----------------------------- MODULE MultiPaxosTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of the code a behaviour of MultiPaxos? As in          *)
(* ../raft/RaftTrace.tla: `Trace` is data, one record per action, and the  *)
(* run is accepted if TraceNotAccepted is VIOLATED.                        *)
(*                                                                         *)
(* A ballot of the code is a pair, round and proposer; here it is one      *)
(* number, in the same order. Of a snapshot's image nothing is compared:   *)
(* its slot says it all, and its schedule says who decides from there on.  *)
(*                                                                         *)
(* Who decides follows from the log, here as in the code: a value is       *)
(* <<client, number>>, or <<client, number, wish>> if the call asks for    *)
(* other acceptors. Which wishes come true is worked out here, from        *)
(* nothing but what was executed; what the code says of it is compared.    *)
(***************************************************************************)
EXTENDS MultiPaxos, TLC

CONSTANTS
    Members,   \* those of Server who decide at first
    Window,
    Trace
VARIABLES
    l,         \* the next record
    schedule,  \* what the executed slots come to, as far as it says who decides: see NothingSaid
    needed     \* needed[s]: no later record has s send, tell of or cast again a vote for an earlier slot

Ev == Trace[l]

------------------------------------------------------------------------------
\* What MultiPaxos leaves open.

TraceNoOp  == <<>>
TraceFirst == [members |-> Members, phase1 |-> Phase1, phase2 |-> Phase2]
TraceAlpha == Window

\* The members in the order in which they were asked for: whoever names one twice is refused.
SetOf(members) == {members[i] : i \in DOMAIN members}

TraceWishes       == {"any"}
TraceAsked(value) ==
    [members |-> SetOf(value[3].members), phase1 |-> value[3].phase1, phase2 |-> value[3].phase2]

\* The slots up to n whose wishes came true. Epoch 1 was nobody's wish.
TraceSaid(n) ==
    {schedule.eras[k].from - Delay : k \in {k \in 2..Len(schedule.eras) : schedule.eras[k].from - Delay <= n}}

------------------------------------------------------------------------------
(* These have the values of the definitions that they replace, and do not  *)
(* evaluate a formula for each slot or round of a long run.                *)

QuickGreatest(S, n) == IF S = {} THEN n ELSE CHOOSE i \in S : i + 1 \notin S /\ \A j \in S : j <= i

QuickCast(old, b, first, values, n) ==
    [i \in {i \in Run(first, values) : i > n} |-> [ballot |-> b, value |-> values[i - first + 1]]] @@ old

QuickExecuteUpTo(s, i) ==
    /\ chosen' = [chosen EXCEPT ![s] = i]
    /\ decided' = IF i <= Len(decided) THEN decided
                  ELSE decided \o [k \in 1..(i - Len(decided)) |-> votes[s][Len(decided) + k].value]

\* The values are known up to the first slot without a vote of that ballot.
QuickReachOf(s, cast, b, n) ==
    IF n <= chosen[s] THEN chosen[s]
    ELSE LET slots   == DOMAIN cast
             unknown == {j \in (chosen[s] + 1)..n : ~(j \in slots /\ cast[j].ballot = b)}
         IN  IF unknown = {} THEN n ELSE (CHOOSE j \in unknown : \A k \in unknown : j <= k) - 1

\* The latest round that a quorum answered is the latest that one of its members did, or the leader's own.
QuickConfirmed(s) ==
    LET rounds == {leadership[s].confirmed[t] : t \in Server} \cup {leadership[s].round}
    IN  Greatest({r \in rounds : /\ r <= leadership[s].round
                                 /\ IsQuorum2(ConfigOf(chosen[s], chosen[s] + 1),
                                              {s} \cup {t \in Server : leadership[s].confirmed[t] >= r})}, 0)

------------------------------------------------------------------------------
(* Execution, as far as it says who decides. *)

NothingSaid == [eras  |-> <<[epoch |-> 1, from |-> 1, members |-> Members, phase1 |-> Phase1, phase2 |-> Phase2]>>,
                calls |-> <<>>]   \* of each client, the number of its latest call that took effect

\* A call takes effect once, and not after a later one of its client.
TakesEffect(calls, value) ==
    value # NoOp /\ (value[1] \in DOMAIN calls => calls[value[1]] < value[2])

\* It is to follow the latest epoch, if it says which; quorums of different phases must intersect.
ComesTrue(wish, epoch) ==
    LET count == Cardinality(SetOf(wish.members))
    IN  /\ SetOf(wish.members) \subseteq Server
        /\ count = Len(wish.members)
        /\ wish.phase1 \in 1..count
        /\ wish.phase2 \in 1..count
        /\ wish.phase1 + wish.phase2 > count
        /\ wish.after \subseteq {epoch}

With(eras, wish, slot) ==
    Append(eras, [epoch |-> Len(eras) + 1, from |-> slot + Window, members |-> SetOf(wish.members),
                  phase1 |-> wish.phase1, phase2 |-> wish.phase2])

Execute(it, value, slot) ==
    IF ~TakesEffect(it.calls, value) THEN it
    ELSE [eras  |-> IF Len(value) = 3 /\ ComesTrue(value[3], Len(it.eras)) THEN With(it.eras, value[3], slot)
                    ELSE it.eras,
          calls |-> (value[1] :> value[2]) @@ it.calls]

\* Executes these slots, too. One step may choose a whole window of them, so the recursion halves the range.
RECURSIVE Executed(_, _, _)
Executed(it, first, last) ==
    LET middle == (first + last) \div 2
    IN  IF first > last THEN it
        ELSE IF first = last THEN Execute(it, decided'[first], first)
        ELSE Executed(Executed(it, first, middle), middle + 1, last)

\* The epochs that n executed slots tell of: up to this one; and the one that decides the next slot.
LatestEpoch(n)  == Cardinality({k \in 1..Len(schedule'.eras) : schedule'.eras[k].from - Delay <= n})
CurrentEpoch(n) == Cardinality({k \in 1..Len(schedule'.eras) : schedule'.eras[k].from <= n + 1})

\* Whoever executes slots says which of them bring another epoch, and from where on; after a crash, of all that its
\* snapshot does not stand for.
Reconfigures(s) ==
    LET before == LatestEpoch(IF Ev.action = "Reexecute" THEN snapshot[s] ELSE chosen[s])
    IN  /\ "reconfigured" \in DOMAIN Ev
        /\ Len(Ev.reconfigured) = LatestEpoch(chosen'[s]) - before
        /\ \A k \in 1..Len(Ev.reconfigured) :
                Ev.reconfigured[k] = [epoch |-> before + k, from |-> schedule'.eras[before + k].from]

\* Whoever keeps a snapshot keeps with it who decides the slots to come, as far as it tells.
Keeps(s) ==
    /\ "schedule" \in DOMAIN Ev
    /\ Ev.schedule = SubSeq(schedule'.eras, CurrentEpoch(snapshot'[s]), LatestEpoch(snapshot'[s]))

\* A follower executes a long log in later steps, which are no actions. Its next snapshot shows what it came to.
Defers == Ev.action # "Choose" /\ "deferred" \in DOMAIN Ev

Tells(s) == /\ (Ev.action \in {"Choose", "Learn", "Reexecute"} /\ ~Defers) => Reconfigures(s)
            /\ Ev.action \in {"TakeSnapshot", "InstallSnapshot"} => Keeps(s)

------------------------------------------------------------------------------
TraceInit == Init /\ l = 1 /\ schedule = NothingSaid /\ needed = [s \in Server |-> 0]

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* The one look into msgs, so messages that no later record handles may be forgotten.
Received == Ev.m \in msgs
OnlyReceived == TRUE

\* An action copies the votes of its server, so whoever follows a long trace may drop those that no action will look at. Apart
\* from the records that `needed` knows of, actions look only at slots after those that are chosen, and no restart goes back
\* beyond `known`.
Tidied(s) == LET first == IF needed[s] < known[s] THEN needed[s] ELSE known[s]
             IN  IF first - 1 \in DOMAIN votes[s] THEN Keep(s, first - 1) ELSE votes[s]

Tidy == /\ votes' = [s \in Server |-> Tidied(s)]
        /\ UNCHANGED <<promised, known, snapshot, cut, volatile, msgs, ghosts, l, schedule, needed>>

\* Without holes, the first slot and the number of votes say where they end.
LastVoted(s) == LET slots == DOMAIN votes'[s]
                    some  == IF slots = {} THEN cut'[s] + 1 ELSE CHOOSE i \in slots : TRUE
                    end   == some + Cardinality(slots) - 1
                IN  IF slots = some..end THEN end ELSE Greatest(slots, cut'[s])

\* What was seen afterwards is what the spec says.
Post(s) ==
    ("post" \in DOMAIN Ev) =>
        /\ role'[s] = Ev.post.role
        /\ promised'[s] = Ev.post.promised
        /\ LastVoted(s) = Ev.post.lastVoted
        /\ chosen'[s] = Ev.post.chosen
        /\ snapshot'[s] = Ev.post.snapshot

Waits(s, id) == \E r \in leadership[s].reads : r.id = id

\* Clients get answers only to reads that are confirmed.
Answers(s) == ("answered" \in DOMAIN Ev) => Ev.answered \subseteq {r.id : r \in ReadsReady(s)}

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("StepDown") /\ StepDown(s)
    \/ Is("Prepare") /\ Prepare(s, Ev.ballot)
    \/ Is("Promise") /\ Received /\ Promise(s, Ev.m)
    \/ Is("HandlePromise") /\ Received /\ HandlePromise(s, Ev.m)
    \/ Is("BecomeLeader") /\ BecomeLeader(s) /\ leadership'[s].recovered = Ev.recovered
    \/ Is("Propose") /\ leadership[s].next = Ev.first /\ Propose(s, Ev.values)
    \/ Is("Heartbeat") /\ Heartbeat(s)
    \/ Is("SendAccept") /\ SendAccept(s, Ev.first, Ev.count)
    \/ Is("Accept") /\ Received /\ Accept(s, Ev.m)
    \/ Is("HandleAccepted") /\ Received /\ HandleAccepted(s, Ev.m)
    \/ Is("Choose") /\ Choose(s, Ev.through)
    \/ Is("Learn") /\ Received /\ Reach(s, Ev.m) = Ev.through /\ Learn(s, Ev.m)
    \/ Is("TakeSnapshot") /\ Ev.through = chosen[s] /\ TakeSnapshot(s, Ev.cut)
    \/ Is("SendInstall") /\ SendInstall(s)
    \/ Is("InstallSnapshot") /\ Received /\ Ev.m.snapshot = Ev.through /\ InstallSnapshot(s, Ev.m)
    \/ Is("AskRead") /\ ~Waits(s, Ev.id) /\ AskRead(s, Ev.id)
    \/ Is("AskRead") /\ Waits(s, Ev.id) /\ UNCHANGED vars
    \/ Is("StartRound") /\ StartRound(s)
    \/ Is("AnswerReads") /\ Cardinality(ReadsReady(s)) = Ev.reads /\ Answers(s) /\ AnswerReads(s)
    \* What comes up executes once more what it knows to be chosen. That is a part of Restart: see Reconfigures.
    \/ Is("Reexecute") /\ UNCHANGED vars
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars
    \* For the diagnosis of a trace that was rejected: could this message be received?
    \/ Is("Receive") /\ Received /\ UNCHANGED vars

TraceNext == /\ l <= Len(Trace)
             /\ Act(Ev.node)
             /\ schedule' = Executed(schedule, Len(decided) + 1, Len(decided'))
             /\ needed' = IF "needed" \in DOMAIN Ev THEN [needed EXCEPT ![Ev.node] = Ev.needed] ELSE needed
             /\ Tells(Ev.node)
             /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l, schedule, needed>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
