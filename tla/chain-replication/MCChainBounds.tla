---------------------------- MODULE MCChainBounds ----------------------------
(***************************************************************************)
(* Chain replication for the model checkers: bounds, witnesses, seeded     *)
(* bugs. Bounds are budgets, spent in the actions: a model that holds was  *)
(* explored to its end. MCX is the action X within its bounds.             *)
(***************************************************************************)
EXTENDS ChainReplication, TLC

CONSTANTS s1, s2, s3, a, b,
    MaxExclude, MaxAdmit, MaxRestarts, MaxReads

VARIABLE spent

mcvars == <<vars, spent>>

Nothing == [cue |-> 0, exclude |-> 0, admit |-> 0, restart |-> 0, read |-> 0, wipe |-> 0]

\* So many disks are lost, in cfgs that say so.
MaxWipes == 0
OneLoss == 1

Spend(what, most) == /\ spent.cue = 0 /\ spent[what] < most
                     /\ spent' = [spent EXCEPT ![what] = @ + 1]
Free == spent.cue = 0 /\ UNCHANGED spent

\* A scene opens with a script: steps of the spec in a fixed order, so that what it leads to is sure to be reachable. All other
\* actions wait until its last cue.
Cue(n)     == spent.cue = n /\ spent' = [spent EXCEPT !.cue = n + 1]
LastCue(n) == spent.cue = n /\ spent' = [spent EXCEPT !.cue = 0]

\* The servers that take steps. A scene may name fewer.
Active == Server

Three == <<s1, s2, s3>>
Two == <<s1, s2>>
One == <<s1>>

MCInit == Init /\ spent = Nothing

\* Asked for only where there is one to lose: messages that say nothing new, and restarts that forget nothing.
SaysNews(s) == \A w \in On(acks, epoch[s], s) : <<w.acked, w.has>> # <<AckPoint(s), Len(hist[s])>>
StateIsNews(s) == \A w \in On(states, epoch[s], s) : FALSE
\* Nobody loses its disk while another one, as far as it knows, does not have all that a member of a chain that answers has.
MayWipe(s) == epoch[s] # 0 /\ \A o \in Server \ {s} : IsMember(o) /\ Mine(o).serves

Forgets(s) == has[s] > 0 \/ \E r \in reads : r.server = s

MCClientRequest(s) == \E call \in Call : ClientRequest(s, call) /\ Free
MCSendUpdate(s)    == SendUpdate(s, Len(hist[s])) /\ updates' # updates /\ Free
MCHandleUpdate(s)  == HandleUpdate(s, Len(hist[s]) + 1) /\ Free
MCCommit(s)        == Commit(s, CommitPoint(s)) /\ Free
MCLearnHas(s)      == \E m \in acks : LearnHas(s, m.has) /\ Free
MCSendAck(s)       == SaysNews(s) /\ SendAck(s) /\ Free
MCSendState(s)     == StateIsNews(s) /\ SendState(s) /\ Free
MCHandOver(s)      == HandOver(s) /\ Free
MCSendJoined(s)    == SendJoined(s) /\ joined' # joined /\ Free
MCHandleState(s)   == \E m \in states : HandleState(s, Len(m.hist), m.acked) /\ Free
MCConfigure(s)     == \E e \in 1..Len(configs) : Configure(s, e) /\ Free
MCRestart(s)       == Forgets(s) /\ Spend("restart", MaxRestarts) /\ Restart(s)
MCExclude(s)       == Spend("exclude", MaxExclude) /\ Exclude({s})
MCAdmit(s)         == Spend("admit", MaxAdmit) /\ Admit(s)
MCPromote          == Promote /\ Free
MCHandleAck(s)     == HandleAck(s, acked[s] + 1) /\ Free
MCAskRead(s)       == Spend("read", MaxReads) /\ AskRead(s, spent.read + 1)
MCAskMaster(s)     == AskMaster(s) /\ Free
MCConfirm(s)       == Confirm(s) /\ reads' # reads /\ Free
MCAnswerReads(s)   == AnswerReads(s) /\ Free
MCWipe(s)          == Spend("wipe", MaxWipes) /\ MayWipe(s) /\ Wipe(s)
MCNameFirst(s)     == NameFirst(s) /\ Free
MCName(s)          == named[s] = Lost /\ Name(s) /\ Free

MCNext ==
    \/ \E s \in Active :
        \/ MCClientRequest(s) \/ MCSendUpdate(s) \/ MCHandleUpdate(s) \/ MCCommit(s) \/ MCHandleAck(s) \/ MCLearnHas(s) \/ MCSendAck(s)
        \/ MCSendState(s) \/ MCHandOver(s) \/ MCSendJoined(s) \/ MCHandleState(s) \/ MCConfigure(s) \/ MCRestart(s)
        \/ MCAskRead(s) \/ MCAskMaster(s) \/ MCConfirm(s) \/ MCAnswerReads(s)
        \/ MCWipe(s) \/ MCNameFirst(s) \/ MCName(s) \/ MCExclude(s) \/ MCAdmit(s)
    \/ MCPromote

MCSpec == MCInit /\ [][MCNext]_mcvars

\* Liveness: every call is answered, and the chain learns of it, whoever is taken for dead. Messages that are sent arrive
\* at last, since as long as a step changes something, one is taken.
LiveSpec == MCSpec /\ WF_mcvars(MCNext)
AllLearn == <>(\A s \in Range(configs[Latest].chain) : epoch[s] = Latest /\ acked[s] = Cardinality(Call))

(***************************************************************************)
(* Witnesses: what must be possible. Each is an invariant that must break. *)
(***************************************************************************)
WitAnswered == Len(answered) < 2
WitRead == ~(reads = {} /\ spent.read > 0 /\ answered # <<>>)
WitJoined == ~(Latest = 4 /\ Len(configs[Latest].chain) = 2 /\ answered # <<>>)
\* Two servers answer as tails of different epochs.
WitTwoTails ==
    ~\E i, j \in Server : /\ i # j /\ IsMember(i) /\ IsMember(j) /\ IsTail(i) /\ IsTail(j)
                          /\ acked[i] > 0 /\ acked[j] > acked[i]
\* A server has an update that nobody else will ever have.
WitParted ==
    ~\E s \in Server : /\ ~IsMember(s) /\ hist[s] # <<>>
                       /\ ~Begins(hist[s], answered) /\ Len(answered) >= Len(hist[s])

\* A server that lost its disk is the tail again, and something was answered since.
WitWiped == ~(\E s \in Server : /\ spent.wipe > 0 /\ copied[s] > 0 /\ IsMember(s) /\ IsTail(s)
                                /\ acked[s] = Cardinality(Call) /\ epoch[s] = Latest)

(***************************************************************************)
(* Seeded bugs                                                             *)
(***************************************************************************)
\* A middle acknowledges what it has, and not what the tail has.
BugAckEarly(s) == Len(hist[s])
\* A tail that hands over answers on as before.
BugNoHandOver(s) == Len(hist[s])
\* Whoever joins is made the tail at once.
BugPromoteAtOnce == TRUE
\* Epochs are not compared (C05).
BugNoFence(s, m) == m.at = s
\* A new head does not know what the old one passed on (C03).
BugNoSessions(s, call) == FALSE
\* A tail answers reads without asking.
BugNoConfirmation(s) == TRUE
\* A new disk has the name of the lost one.
BugSameName(s) == named[s]
\* Who lost its disk stays in the chain.
BugLossForgiven(s) == FALSE
\* A new tail answers reads before it has answered what the old one may have.
BugUnsettled(s) == TRUE

\* For TLC without flags. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == MCInit /\ [][MCNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
