---------------------------- MODULE MCRaftBounds -----------------------------
(***************************************************************************)
(* Figure 2 for the model checkers: bounds, witnesses, seeded bugs.        *)
(*                                                                         *)
(* Bounds are budgets: so many restarts, so many terms. They are spent in  *)
(* the actions, so no state is cut off, and a model that holds was         *)
(* explored to its end. MCX is the action X within its bounds.             *)
(***************************************************************************)
EXTENDS Raft, TLC

CONSTANTS
    s1, s2, s3,      \* the servers, to be named in what follows
    Turns,           \* who may run for which term: a sequence of sets of servers
    MaxLog, MaxRestarts

VARIABLE spent       \* how often something happened that could happen for ever

mcvars == <<vars, spent>>

Nothing == [cue |-> 0, restart |-> 0, stepDown |-> 0, forget |-> 0, read |-> 0]

\* A module with further variables replaces this, to say that the actions here leave them alone.
KeepsTheRest == TRUE

Spend(what, most) == /\ spent.cue = 0 /\ spent[what] < most
                     /\ spent' = [spent EXCEPT ![what] = @ + 1]
                     /\ KeepsTheRest

Free == spent.cue = 0 /\ UNCHANGED spent /\ KeepsTheRest

\* A scene opens with a script: steps of the spec in a fixed order, so that what it leads to is sure to be reachable. All other
\* actions wait until its last cue.
Cue(n)     == spent.cue = n /\ spent' = [spent EXCEPT !.cue = n + 1] /\ KeepsTheRest
LastCue(n) == spent.cue = n /\ spent' = [spent EXCEPT !.cue = 0] /\ KeepsTheRest

\* The servers that take steps. A scene may name fewer.
Active == Server

MCInit == Init /\ spent = Nothing

IsItsTurn(s) == /\ currentTerm[s] < Len(Turns)
                /\ s \in Turns[currentTerm[s] + 1]

(* Whom to send what. Everything that anybody could lack is too much for a *)
(* model checker; a cfg chooses.                                           *)
Ranges(s) == {<<0, LastIndex(s)>>}

Leads(s) == role[s] = "leader"

MCRestart(s)                    == Spend("restart", MaxRestarts) /\ Restart(s)
MCStartElection(s)              == IsItsTurn(s) /\ StartElection(s) /\ Free
MCBecomeLeader(s)               == BecomeLeader(s) /\ Free
MCUpdateTerm(s)                 == \E t \in {m.term : m \in msgs} : UpdateTerm(s, t) /\ Free
MCHandleRequestVoteRequest(s)   == \E m \in Sent("RequestVote") : HandleRequestVoteRequest(s, m) /\ Free
MCHandleVoteReply(s)            == \E m \in Sent("RequestVoteReply") : HandleVoteReply(s, m) /\ Free
MCHandleAppendEntriesRequest(s) == \E m \in Sent("AppendEntries") : HandleAppendEntriesRequest(s, m) /\ Free
MCAdvanceCommitIndex(s)         == \E i \in (commitIndex[s] + 1)..LastIndex(s) : AdvanceCommitIndex(s, i) /\ Free
MCClientRequest(s)              == LastIndex(s) < MaxLog /\ \E call \in Call : ClientRequest(s, call) /\ Free
MCSendAppendEntries(s)          == Leads(s) /\ \E r \in Ranges(s) : SendAppendEntries(s, r[1], r[2]) /\ Free
MCSendHeartbeat(s)              == Leads(s) /\ \E r \in Ranges(s) : r[1] = r[2] /\ SendHeartbeat(s, r[1]) /\ Free
MCHandleAppendEntriesReply(s)   == Leads(s) /\ \E m \in Sent("AppendEntriesReply") : HandleAppendEntriesReply(s, m) /\ Free

\* The actions that MCCoreRaft takes as they are.
CommonNext(s) ==
    \/ MCRestart(s) \/ MCBecomeLeader(s) \/ MCUpdateTerm(s) \/ MCHandleRequestVoteRequest(s) \/ MCHandleVoteReply(s)
    \/ MCHandleAppendEntriesRequest(s) \/ MCAdvanceCommitIndex(s)
    \/ MCSendAppendEntries(s) \/ MCSendHeartbeat(s) \/ MCHandleAppendEntriesReply(s)

MCNext == \E s \in Active : MCStartElection(s) \/ MCClientRequest(s) \/ CommonNext(s)

MCSpec == MCInit /\ [][MCNext]_mcvars

(* Liveness: somebody who runs is elected, what it appends is committed, and all learn of it. Messages   *)
(* that are sent arrive at last, since as long as a step changes something, one is taken.                *)
LiveSpec == MCSpec /\ WF_mcvars(MCNext)
AllLearn == <>(\A s \in Server : commitIndex[s] = 1)

OneTerm    == <<{s1, s2, s3}>>
TwoTerms   == <<{s1, s2}, {s1, s2, s3}>>
OneThenTwo == <<{s1}, {s2}>>
OneThenAny == <<{s1}, {s1, s2, s3}>>
NoMore     == <<{}, {}, {}>>
ThenTwo    == <<{}, {s2}>>
Alternate  == <<{s1}, {s2}, {s1}, {s2}>>
JustOne    == <<{s1}>>

NoRanges(s) == {}

\* The whole log, and the end of it alone: so that it meets logs that lack what stands before.
Ends(s) == {<<0, LastIndex(s)>>, <<Max(LastIndex(s) - 1, 0), LastIndex(s)>>}

\* The last entry alone. What a server says while another one has a later term is lost.
LatestTerm(s) == IF \E t \in Server : currentTerm[t] > currentTerm[s]
                 THEN {} ELSE {<<Max(LastIndex(s) - 1, 0), LastIndex(s)>>}

\* The whole log, and a heartbeat that speaks of its empty beginning.
WithHeartbeat(s) == {<<0, LastIndex(s)>>, <<0, 0>>}

\* The whole log, and its first entry alone: so that old and short requests meet long logs.
Beginnings(s) == {<<0, LastIndex(s)>>, <<0, 1>>}

------------------------------------------------------------------------------
(* What a model may leave out without losing a behaviour that matters. *)

\* A denial in one's own term changes nothing in its receiver.
QuietDenial(s, m) == IF m.term < currentTerm[s] THEN {VoteReply(s, m, FALSE)} ELSE {}

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

Leaders == {s \in Server : role[s] = "leader"}

WitTwoLeaders == Cardinality(Leaders) < 2                      \* of different terms, of course
WitCommit     == committed = <<>>
WitCommitTwice == Cardinality({committed[i].term : i \in 1..Len(committed)}) < 2
WitOverwritten ==                                              \* an entry loses its place to another
    [][\A s \in Server : IsPrefix(log[s], log'[s])]_mcvars
WitConflict   == ~\E m \in Sent("AppendEntriesReply") : m.outcome = "conflict"
WitRefused    == ~\E m \in msgs : m.type = "RequestVoteReply" /\ ~m.granted
WitSplitVote  ==                                               \* everybody votes, and nobody wins
    ~( /\ \A s \in Server : currentTerm[s] = 1 /\ votedFor[s] # Nil
       /\ \A s \in Server : ~IsQuorum(s, {t \in Server : votedFor[t] = s}) )

------------------------------------------------------------------------------
(* Seeded bugs: with one of these in the place of the spec's own definition, *)
(* a property must fail.                                                     *)

\* The vote is not on disk.
BugVoteForgotten(s) == Nil

\* A vote does not bind.
BugVotesAgain(s, candidate) == TRUE

\* Votes for whoever asks.
BugAnyLogWins(s, m) == TRUE

\* Half of the servers, or fewer, are enough.
BugMinority(s, Q) == 2 * Cardinality(Q) >= Cardinality(Server) - 1

\* Every AppendEntries replaces what follows: a late one deletes what was acknowledged since.
BugAlwaysCut(s, m) == SubSeq(log[s], 1, m.prev) \o m.entries

\* The consistency check looks only whether there is something at prevLogIndex.
BugAnyPrevious(s, m) == m.prev <= LastIndex(s)

\* Commits up to the end of the own log, not of what the leader spoke of.
BugCommitAll(s, m) == LastIndex(s)

\* Figure 8: counts copies of entries of earlier terms.
BugCountOldTerms(s, i) == TRUE

------------------------------------------------------------------------------
(* Scenes: where a model begins, if what leads there is known and long. The  *)
(* messages of the past are lost, which is nothing that may not happen.      *)

NoOps(terms) == [i \in 1..Len(terms) |-> [term |-> terms[i], call |-> NoOp]]

Quiet == /\ leader = [s \in Server |-> Nil]
         /\ votes = [s \in Server |-> {}]
         /\ commitIndex = [s \in Server |-> 0]
         /\ leadership = [s \in Server |-> NotLeading]
         /\ msgs = {}
         /\ committed = <<>>
         /\ spent = Nothing

\* s1 won the election of term 1 with all votes, and has not said anything yet.
Led == /\ currentTerm = [s \in Server |-> 1]
       /\ votedFor = [s \in Server |-> s1]
       /\ log = (s1 :> NoOps(<<1>>) @@ s2 :> <<>> @@ s3 :> <<>>)
       /\ role = (s1 :> "leader" @@ s2 :> "follower" @@ s3 :> "follower")
       /\ elected = {<<1, s1>>}
       /\ Quiet

\* Then all took over its first entry, and it committed it.
Settled == /\ currentTerm = [s \in Server |-> 1]
           /\ votedFor = [s \in Server |-> s1]
           /\ log = [s \in Server |-> NoOps(<<1>>)]
           /\ role = (s1 :> "leader" @@ s2 :> "follower" @@ s3 :> "follower")
           /\ leader = (s1 :> Nil @@ s2 :> s1 @@ s3 :> s1)
           /\ votes = [s \in Server |-> {}]
           /\ commitIndex = (s1 :> 1 @@ s2 :> 0 @@ s3 :> 0)
           /\ leadership = [[s \in Server |-> NotLeading]
                                EXCEPT ![s1].match = (s1 :> 0 @@ s2 :> 1 @@ s3 :> 1)]
           /\ msgs = {}
           /\ elected = {<<1, s1>>}
           /\ committed = NoOps(<<1>>)
           /\ spent = Nothing

\* (c) of Figure 8: s1 led term 1 and left its entry on itself alone; s2 led term 2 and did too; s1 was
\* elected for term 3. From there on it is as the paper tells it, if the leader counts copies.
Figure8 == /\ currentTerm = (s1 :> 3 @@ s2 :> 2 @@ s3 :> 3)
           /\ votedFor = (s1 :> s1 @@ s2 :> s2 @@ s3 :> s1)
           /\ log = (s1 :> NoOps(<<1, 3>>) @@ s2 :> NoOps(<<2>>) @@ s3 :> <<>>)
           /\ role = (s1 :> "leader" @@ s2 :> "follower" @@ s3 :> "follower")
           /\ elected = {<<1, s1>>, <<2, s2>>, <<3, s1>>}
           /\ Quiet

SettledSpec == Settled /\ [][MCNext]_mcvars
LedSpec     == Led /\ [][MCNext]_mcvars
Figure8Spec == Figure8 /\ [][MCNext]_mcvars
==============================================================================
