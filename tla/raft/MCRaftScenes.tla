---------------------------- MODULE MCRaftScenes ----------------------------
(***************************************************************************)
(* States that take several terms to reach, as beginnings of tiny models.  *)
(* Each puts one rule of Raft to the test that the models of MCRaft never  *)
(* need. edits.toml names a wrong edit of the spec that each one notices.  *)
(***************************************************************************)
EXTENDS MCRaftBounds

OfEach(first, second, third) == s1 :> first @@ s2 :> second @@ s3 :> third

\* s1 leads this term and has committed its whole log, which s2 and s3 store as far as `match` says.
HasCommitted(term, logs, match, leaders) ==
    /\ currentTerm = [s \in Server |-> term]
    /\ votedFor = [s \in Server |-> s1]
    /\ log = logs
    /\ role = OfEach("leader", "follower", "follower")
    /\ leader = [s \in Server |-> Nil]
    /\ votes = [s \in Server |-> {}]
    /\ commitIndex = OfEach(Len(logs[s1]), 0, 0)
    /\ leadership = [[s \in Server |-> NotLeading] EXCEPT ![s1].match = match]
    /\ msgs = {}
    /\ elected = leaders
    /\ committed = logs[s1]
    /\ spent = Nothing

\* s1 committed two entries of one term, and s3 has the first of them.
Uneven == HasCommitted(1, OfEach(NoOps(<<1, 1>>), NoOps(<<1, 1>>), NoOps(<<1>>)),
                       OfEach(0, 2, 1), {<<1, s1>>})

\* s1 committed an entry of term 3, and s2 has another one in its place.
Conflicting == HasCommitted(3, OfEach(NoOps(<<1, 3>>), NoOps(<<1, 2>>), NoOps(<<1, 3>>)),
                            OfEach(0, 0, 2), {<<1, s1>>, <<2, s2>>, <<3, s1>>})

\* s1 committed an entry of term 3. s3 has two of term 2 that nobody else has.
Longer == HasCommitted(3, OfEach(NoOps(<<1, 3>>), NoOps(<<1, 3>>), NoOps(<<1, 2, 2>>)),
                       OfEach(0, 2, 0), {<<1, s1>>, <<2, s3>>, <<3, s1>>})

\* Terms 1 and 2 left something else on each server. s1 leads term 3, and has said nothing yet.
Diverged == /\ currentTerm = [s \in Server |-> 3]
            /\ votedFor = [s \in Server |-> s1]
            /\ log = OfEach(NoOps(<<1, 3>>), NoOps(<<1, 2>>), NoOps(<<1>>))
            /\ role = OfEach("leader", "follower", "follower")
            /\ elected = {<<1, s1>>, <<2, s2>>, <<3, s1>>}
            /\ Quiet

\* s1 and s3 run for term 2. In term 1, s2 had voted for s1, and that vote is late.
LateVote == /\ currentTerm = OfEach(2, 1, 2)
            /\ votedFor = OfEach(s1, s1, s3)
            /\ log = [s \in Server |-> <<>>]
            /\ role = OfEach("candidate", "follower", "candidate")
            /\ leader = [s \in Server |-> Nil]
            /\ votes = OfEach({s1}, {}, {s3})
            /\ commitIndex = [s \in Server |-> 0]
            /\ leadership = [s \in Server |-> NotLeading]
            /\ msgs = {[type |-> "RequestVoteReply", term |-> 1, from |-> s2, to |-> s1, granted |-> TRUE],
                       [type |-> "RequestVote", term |-> 2, from |-> s3, lastTerm |-> 0, lastIndex |-> 0],
                       [type |-> "RequestVote", term |-> 2, from |-> s1, lastTerm |-> 0, lastIndex |-> 0]}
            /\ elected = {}
            /\ committed = <<>>
            /\ spent = Nothing

UnevenSpec      == Uneven /\ [][MCNext]_mcvars
ConflictingSpec == Conflicting /\ [][MCNext]_mcvars
LongerSpec      == Longer /\ [][MCNext]_mcvars
DivergedSpec    == Diverged /\ [][MCNext]_mcvars
LateVoteSpec    == LateVote /\ [][MCNext]_mcvars

\* For Turns: only s3 may run, in term 2 or in term 4.
SecondForThree == <<{}, {s3}>>
FourthForThree == <<{}, {}, {}, {s3}>>

\* For Ranges: a heartbeat after the whole log; the last entry, or a heartbeat after the first one.
JustHeartbeat(s)   == {<<LastIndex(s), LastIndex(s)>>}
EndAndHeartbeat(s) == {<<LastIndex(s) - 1, LastIndex(s)>>, <<1, 1>>}

\* For Figure 8: s1 sends its two entries one at a time, so that the old one reaches a majority alone. If s1 has sent only that
\* one, and knows that s3 has it, s2 may run for term 4.
OneAtATime(s) == IF currentTerm[s2] < 4 THEN {<<0, 1>>, <<1, 2>>} ELSE {}
AfterTheOldEntry(s) == /\ s = s2 /\ currentTerm[s2] = 3 /\ leadership[s1].match[s3] = 1
                       /\ \A m \in Sent("AppendEntries") : m.prev = 0

------------------------------------------------------------------------------
\* As Uneven, and s1 has restarted since: no server knows any more that anything is committed.
Restarted == /\ currentTerm = [s \in Server |-> 1]
             /\ votedFor = [s \in Server |-> s1]
             /\ log = OfEach(NoOps(<<1, 1>>), NoOps(<<1, 1>>), NoOps(<<1>>))
             /\ role = [s \in Server |-> "follower"]
             /\ leader = [s \in Server |-> Nil]
             /\ votes = [s \in Server |-> {}]
             /\ commitIndex = [s \in Server |-> 0]
             /\ leadership = [s \in Server |-> NotLeading]
             /\ msgs = {}
             /\ elected = {<<1, s1>>}
             /\ committed = NoOps(<<1, 1>>)
             /\ spent = Nothing

RestartedSpec == Restarted /\ [][MCNext]_mcvars
==============================================================================
