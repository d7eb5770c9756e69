------------------------------- MODULE MCRaft --------------------------------
(***************************************************************************)
(* The default model of Raft, which catches the bugs of a lecture.         *)
(* MCRaftBounds has the bounds, witnesses and seeded bugs of the others.   *)
(*                                                                         *)
(* A free search of four terms is too large. So the model is a union of    *)
(* scenes, which all begin with Init and take only steps of the spec. Two  *)
(* scenes are free searches of one term. The others follow a script, and   *)
(* may leave it at any point: for any two steps, for a whole election, or  *)
(* for one AppendEntries with all that it causes.                          *)
(***************************************************************************)
EXTENDS MCRaftBounds

------------------------------------------------------------------------------
(* The facts that Figure 3 rests on. Some wrong steps break one of them at *)
(* once, and Figure 3 only much later, or with more servers.               *)

\* A candidate or leader has voted for itself, and whoever leads or is followed was elected for that term.
RolesAreEarned ==
    \A s \in Server : /\ role[s] # "follower" => votedFor[s] = s
                      /\ Leads(s) => <<currentTerm[s], s>> \in elected
                      /\ leader[s] # Nil => <<currentTerm[s], leader[s]>> \in elected

Grants == {m \in Sent("RequestVoteReply") : m.granted}

\* Each vote answers a request of its own term, and the voter remembers it for as long as that term lasts.
VotesAreRecorded ==
    \A m \in Grants : /\ \E request \in Sent("RequestVote") : request.from = m.to /\ request.term = m.term
                      /\ currentTerm[m.from] = m.term => votedFor[m.from] = m.to

\* Each vote that a candidate counts was given to it in this term.
CountedVotesWereGiven ==
    \A s \in Server : role[s] = "candidate" =>
        \A t \in votes[s] \ {s} : \E m \in Grants : m.from = t /\ m.to = s /\ m.term = currentTerm[s]

\* Only the leader of a term sends entries in it.
OnlyLeadersReplicate == \A m \in Sent("AppendEntries") : <<m.term, m.from>> \in elected

\* A follower has said in this term that it has what matchIndex says, and it keeps those entries while the term lasts.
MatchIndexIsTrue ==
    \A s \in Leaders : \A t \in Server \ {s} :
        LET i == leadership[s].match[t]
        IN  i > 0 => /\ \E m \in Sent("AppendEntriesReply") :
                            m.from = t /\ m.term = currentTerm[s] /\ m.outcome = "matched" /\ m.index >= i
                     /\ currentTerm[t] = currentTerm[s] => i <= LastIndex(t) /\ IsPrefix(SubSeq(log[t], 1, i), log[s])

\* Only a leader finds out that an entry is committed, and the others are told.
LeadersCommitFirst == [][committed' # committed => \E s \in Leaders : commitIndex'[s] = Len(committed')]_vars

\* Half of the servers are no quorum. Three servers cannot show that, so this asks the spec about four, in the initial states.
Four == INSTANCE Raft WITH Server <- 1..4
HalfIsNoQuorum == msgs = {} => ~Four!IsQuorum(1, {1, 2})

------------------------------------------------------------------------------
(* A script is a sequence of steps. A step is the name of an action, its   *)
(* server, and what tells its argument from others.                        *)

\* s wins this term with the vote of t.
Elects(term, s, t) ==
    << <<"StartElection", s>>, <<"UpdateTerm", t, term>>, <<"HandleRequestVoteRequest", t, term, s>>,
       <<"HandleVoteReply", s, term, t>>, <<"BecomeLeader", s>> >>

Sends(s, prev, upTo) == << <<"Send", s, prev, upTo>> >>

\* s copies the entries in (prev, upTo] to t, and takes the reply.
Replicates(term, s, t, prev, upTo) ==
    Sends(s, prev, upTo) \o << <<"HandleAppendEntriesRequest", t, term, prev, upTo>>, <<"HandleAppendEntriesReply", s, term, t, upTo>> >>

Does(action, s)     == << <<action, s>> >>
LearnsTerm(s, term) == << <<"UpdateTerm", s, term>> >>
Commits(s, i)       == << <<"AdvanceCommitIndex", s, i>> >>

\* Figure 8. In term 3, s1 copies its entry of term 1 to a majority, and s2 overwrites it all the same.
Figure8Script ==
    Elects(1, s1, s3) \o Sends(s1, 0, 1) \o LearnsTerm(s2, 1)
    \o Elects(2, s2, s3) \o Sends(s2, 0, 1) \o LearnsTerm(s1, 2)
    \o Elects(3, s1, s3) \o Replicates(3, s1, s3, 0, 1) \o LearnsTerm(s2, 3)
    \o Elects(4, s2, s3) \o Replicates(4, s2, s3, 0, 2) \o LearnsTerm(s1, 4)

\* s3 lags behind with a shorter log of the same term. The leader restarts and wins again, while its old messages are under way.
LaggardScript ==
    Elects(1, s1, s2) \o LearnsTerm(s3, 1) \o Replicates(1, s1, s3, 0, 1)
    \o Does("ClientRequest", s1) \o Replicates(1, s1, s2, 0, 2) \o Commits(s1, 2) \o Does("Restart", s1)
    \o Elects(2, s1, s3) \o Replicates(2, s1, s3, 1, 3) \o Commits(s1, 3)

\* s1 is deposed and does not know. Its log grows longer than that of the new leader, which at last cuts it back.
DeposedScript ==
    Elects(1, s1, s2) \o Replicates(1, s1, s2, 0, 1) \o Commits(s1, 1)
    \o Does("ClientRequest", s1) \o Does("ClientRequest", s1) \o Sends(s1, 1, 3)
    \o Elects(2, s2, s3) \o Replicates(2, s2, s3, 0, 2) \o Commits(s2, 2)
    \o LearnsTerm(s1, 2) \o Replicates(2, s2, s1, 1, 2) \o Commits(s1, 2)

\* s2 has two entries of term 2, and s1 has another entry in the place of the first one.
ConflictScript ==
    Elects(1, s1, s3) \o Sends(s1, 0, 1) \o LearnsTerm(s2, 1)
    \o Elects(2, s2, s3) \o Does("ClientRequest", s2) \o LearnsTerm(s1, 2)

\* s1 and s3 split the vote of term 1. Both run again, and the vote of s2 is late.
SplitVoteScript ==
    Does("StartElection", s1) \o Does("StartElection", s3) \o LearnsTerm(s2, 1) \o << <<"HandleRequestVoteRequest", s2, 1, s1>> >>
    \o Does("StartElection", s1) \o Does("StartElection", s3) \o LearnsTerm(s2, 2)

Scripts == "figure 8" :> Figure8Script @@ "laggard" :> LaggardScript @@ "deposed" :> DeposedScript
           @@ "conflict" :> ConflictScript @@ "split vote" :> SplitVoteScript

------------------------------------------------------------------------------
(* Which steps each scene allows. The field `scene` stands beside the cue  *)
(* and the budgets, and names the part of the model that a behaviour is    *)
(* in.                                                                     *)

In(scene)      == spent.scene = scene
Enters(scene)  == spent' = [scene |-> scene] @@ Nothing
FollowsAScript == spent.cue > 0

\* The script of Figure 8 leaves the commits to the spec, so that it goes on after a wrong one and shows the harm.
ScriptAllows(step) ==
    /\ FollowsAScript
    /\ \/ spent.cue <= Len(Scripts[spent.scene]) /\ Scripts[spent.scene][spent.cue] = step /\ Cue(spent.cue)
       \/ In("figure 8") /\ step[1] = "AdvanceCommitIndex" /\ UNCHANGED spent

Strays == \/ FollowsAScript /\ Enters("one step astray")
          \/ In("one step astray") /\ Enters("two steps astray")

IsLatest(term) == \A s \in Server : currentTerm[s] <= term
Voting         == {"UpdateTerm", "HandleRequestVoteRequest", "HandleVoteReply", "BecomeLeader"}

\* Anybody runs for a new term. Such an election can lose something only after a commit.
ElectionAllows(step) ==
    \/ FollowsAScript /\ step[1] = "StartElection" /\ committed # <<>> /\ IsLatest(currentTerm[step[2]]) /\ Enters("an election")
    \/ In("an election") /\ step[1] \in Voting /\ (step[1] # "BecomeLeader" => IsLatest(step[3])) /\ Free

\* A leader, deposed or not, sends any range. Then a server takes any request, the leader takes any reply, and anybody commits.
ReplicationAllows(action) ==
    \/ FollowsAScript /\ action = "Send" /\ Enters("a request")
    \/ In("a request") /\ action = "HandleAppendEntriesRequest" /\ Enters("a reply")
    \/ In("a reply") /\ action = "HandleAppendEntriesReply" /\ Enters("a commit")
    \/ (In("a reply") \/ In("a commit")) /\ action = "AdvanceCommitIndex" /\ Free

\* One free search has only elections, and the other only s1 and s2. The bounds of the cfg apply to these two.
FreeSearchAllows(step) ==
    \/ /\ In("elections")
       /\ \/ step[1] = "Restart" /\ Spend("restart", MaxRestarts)
          \/ (step[1] \in Voting \/ (step[1] = "StartElection" /\ IsItsTurn(step[2]))) /\ Free
    \/ /\ In("one follower") /\ step[2] # s3
       /\ CASE step[1] = "Restart"       -> Spend("restart", MaxRestarts)
            [] step[1] = "StartElection" -> Free /\ step[2] = s1 /\ IsItsTurn(s1)
            [] step[1] = "ClientRequest" -> Free /\ LastIndex(step[2]) < MaxLog
            [] step[1] = "Send"          -> Free /\ <<step[3], step[4]>> \in Ranges(step[2])
            [] OTHER                     -> Free

Allows(step) == /\ ~In("two steps astray")
                /\ ScriptAllows(step) \/ Strays \/ ElectionAllows(step) \/ ReplicationAllows(step[1]) \/ FreeSearchAllows(step)

------------------------------------------------------------------------------
(* DoX is the action X where a scene allows it. A counterexample names its *)
(* steps after these definitions.                                          *)

Changes == vars' # vars

DoRestart(s)       == Allows(<<"Restart", s>>) /\ Restart(s) /\ Changes
DoStartElection(s) == Allows(<<"StartElection", s>>) /\ StartElection(s)
DoBecomeLeader(s)  == Allows(<<"BecomeLeader", s>>) /\ BecomeLeader(s)
DoClientRequest(s) == Allows(<<"ClientRequest", s>>) /\ \E call \in Call : ClientRequest(s, call)

DoUpdateTerm(s) ==
    \E t \in {m.term : m \in msgs} : Allows(<<"UpdateTerm", s, t>>) /\ UpdateTerm(s, t)
DoHandleRequestVoteRequest(s) ==
    \E m \in Sent("RequestVote") :
        Allows(<<"HandleRequestVoteRequest", s, m.term, m.from>>) /\ HandleRequestVoteRequest(s, m) /\ Changes
DoHandleVoteReply(s) ==
    \E m \in Sent("RequestVoteReply") : Allows(<<"HandleVoteReply", s, m.term, m.from>>) /\ HandleVoteReply(s, m) /\ Changes
DoSendAppendEntries(s) ==
    \E upTo \in 1..LastIndex(s) : \E prev \in 0..(upTo - 1) :
        Allows(<<"Send", s, prev, upTo>>) /\ SendAppendEntries(s, prev, upTo) /\ Changes
DoSendHeartbeat(s) ==
    \E prev \in 0..LastIndex(s) : Allows(<<"Send", s, prev, prev>>) /\ SendHeartbeat(s, prev) /\ Changes
DoHandleAppendEntriesRequest(s) ==
    \E m \in Sent("AppendEntries") :
        Allows(<<"HandleAppendEntriesRequest", s, m.term, m.prev, m.prev + Len(m.entries)>>) /\ HandleAppendEntriesRequest(s, m) /\ Changes
DoHandleAppendEntriesReply(s) ==
    \E m \in Sent("AppendEntriesReply") :
        Allows(<<"HandleAppendEntriesReply", s, m.term, m.from, m.index>>) /\ HandleAppendEntriesReply(s, m) /\ Changes
DoAdvanceCommitIndex(s) ==
    \E i \in 1..LastIndex(s) : Allows(<<"AdvanceCommitIndex", s, i>>) /\ AdvanceCommitIndex(s, i)

\* This finds an action that somebody adds to the spec's Next.
DoAnyStep == FollowsAScript /\ Strays /\ Next /\ Changes

LectureInit ==
    /\ Init
    /\ \/ \E scene \in {"elections", "one follower"} : spent = [scene |-> scene] @@ Nothing
       \/ \E scene \in DOMAIN Scripts : spent = [scene |-> scene, cue |-> 1] @@ Nothing

LectureNext ==
    \/ \E s \in Server :
        \/ DoRestart(s) \/ DoUpdateTerm(s) \/ DoStartElection(s) \/ DoHandleRequestVoteRequest(s) \/ DoHandleVoteReply(s)
        \/ DoBecomeLeader(s) \/ DoClientRequest(s) \/ DoSendAppendEntries(s) \/ DoSendHeartbeat(s)
        \/ DoHandleAppendEntriesRequest(s) \/ DoHandleAppendEntriesReply(s) \/ DoAdvanceCommitIndex(s)
    \/ DoAnyStep

\* Each scene ends somewhere, and without the stuttering step TLC would call that a deadlock.
LectureSpec == LectureInit /\ [][LectureNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
