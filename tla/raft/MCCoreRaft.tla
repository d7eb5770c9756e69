----------------------------- MODULE MCCoreRaft ------------------------------
(***************************************************************************)
(* The models of MCRaft with pre-vote, reads and calls that are tried      *)
(* again. Every cfg has KeepsTheRest <- KeepsFresh.                        *)
(***************************************************************************)
EXTENDS MCRaftBounds, CoreRaft

CONSTANTS MaxStepDowns, MaxForgets, MaxReads

allVars == <<mcvars, fresh>>

KeepsFresh == UNCHANGED fresh

MCForgetLeader(s)         == Spend("forget", MaxForgets) /\ ForgetLeader(s)
MCStartPreVote(s)         == IsItsTurn(s) /\ role[s] # "pre-candidate" /\ StartPreVote(s) /\ Free
MCHandlePreVoteRequest(s) == \E m \in Sent("PreVote") : HandlePreVoteRequest(s, m) /\ Free
MCHandlePreVoteReply(s)   == \E m \in Sent("PreVoteReply") : HandlePreVoteReply(s, m) /\ Free
MCCoreStartElection(s)    == IsItsTurn(s) /\ CoreStartElection(s) /\ Free
MCStepDown(s)             == Spend("stepDown", MaxStepDowns) /\ StepDown(s)
MCCoreClientRequest(s)    == LastIndex(s) < MaxLog /\ \E call \in Call : CoreClientRequest(s, call) /\ Free
MCAskRead(s)              == Spend("read", MaxReads) /\ AskRead(s, "read")
MCStartRound(s)           == StartRound(s) /\ Free
MCAnswerReads(s)          == spent.cue = 0 /\ AnswerReads(s) /\ UNCHANGED spent

MCCoreNext == \E s \in Active :
    \/ MCForgetLeader(s) \/ MCStartPreVote(s) \/ MCHandlePreVoteRequest(s) \/ MCHandlePreVoteReply(s)
    \/ MCCoreStartElection(s) \/ MCStepDown(s) \/ MCCoreClientRequest(s) \/ CommonNext(s)
    \/ MCAskRead(s) \/ MCStartRound(s) \/ MCAnswerReads(s)

MCCoreSpec      == MCInit /\ fresh = TRUE /\ [][MCCoreNext]_allVars
CoreLiveSpec    == MCCoreSpec /\ WF_allVars(MCCoreNext)
CoreSettledSpec == Settled /\ fresh = TRUE /\ [][MCCoreNext]_allVars

\* Without pre-vote more elections happen, and any of them at any time: what holds then holds with it.
AnyTime(s) == role[s] # "leader"
NoPreVote(s) == FALSE

\* s1 led term 1, and asked whether it still did: that question of its round 1 has not reached everybody yet.
\* It leads term 2 now, and s3 asks for votes in term 3.
LedTwice == /\ currentTerm = (s1 :> 2 @@ s2 :> 2 @@ s3 :> 3)
            /\ votedFor = (s1 :> s1 @@ s2 :> s1 @@ s3 :> s3)
            /\ log = [s \in Server |-> NoOps(<<1, 2>>)]
            /\ role = (s1 :> "leader" @@ s2 :> "follower" @@ s3 :> "candidate")
            /\ leader = [s \in Server |-> Nil]
            /\ votes = [s \in Server |-> IF s = s3 THEN {s3} ELSE {}]
            /\ commitIndex = [s \in Server |-> 2]
            /\ leadership = [[s \in Server |-> NotLeading]
                                 EXCEPT ![s1].match = (s1 :> 0 @@ s2 :> 2 @@ s3 :> 2)]
            /\ msgs = {[type |-> "AppendEntries", term |-> 1, from |-> s1, prev |-> 1, prevTerm |-> 1,
                        entries |-> <<>>, commit |-> 1, round |-> 1],
                       [type |-> "RequestVote", term |-> 3, from |-> s3, lastTerm |-> 2, lastIndex |-> 2]}
            /\ elected = {<<1, s1>>, <<2, s1>>}
            /\ committed = NoOps(<<1, 2>>)

LedTwiceSpec == LedTwice /\ fresh = TRUE /\ spent = Nothing /\ [][MCCoreNext]_allVars

------------------------------------------------------------------------------
(* Witnesses. *)

WitRead       == [][~\E s \in Server : AnswerReads(s)]_allVars
WitOldLeaderReads ==                                           \* a leader that was replaced waits in vain
    ~\E s, t \in Leaders : currentTerm[s] < currentTerm[t] /\ Confirming(s) # {} /\ commitIndex[t] > 1

(* Seeded bugs. *)

\* A leader answers reads without asking whether it still leads.
BugNoConfirmation(s) == TRUE

\* A refusal of a question from an earlier term confirms the present leadership.
BugCountRefusals(m) == TRUE

\* A new leader answers before it knows what is committed.
BugNoOwnEntry(s) == TRUE
==============================================================================
