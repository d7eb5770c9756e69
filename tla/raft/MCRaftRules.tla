----------------------------- MODULE MCRaftRules -----------------------------
(***************************************************************************)
(* The facts that the arguments for the whole Raft rest on. A wrong step   *)
(* breaks one of these at once, and a property of Figure 3 only many steps *)
(* later, if at all. MCRaftTours checks them.                              *)
(***************************************************************************)
EXTENDS MCFullRaft

Leads(s)   == role[s] = "leader"
New(types) == {m \in msgs' \ msgs : m.type \in types}

------------------------------------------------------------------------------
(* Elections. *)

\* A server keeps only the state of its role, and whoever leads or is followed was elected for that term.
RolesAreConsistent ==
    \A s \in Server :
        /\ IF Leads(s) THEN <<currentTerm[s], s>> \in elected /\ LastTerm(s) = currentTerm[s] ELSE leadership[s] = NotLeading
        /\ IF role[s] \in {"pre-candidate", "candidate"} THEN s \in votes[s] ELSE votes[s] = {}
        /\ role[s] \in {"candidate", "leader"} => votedFor[s] = s
        /\ leader[s] # Nil => role[s] = "follower" /\ leader[s] # s /\ <<currentTerm[s], leader[s]>> \in elected

\* Each vote or pre-vote that a server counts was given to it in this term.
VotesWereGiven ==
    \A s \in Server : \A t \in votes[s] \ {s} :
        \E m \in Sent(IF role[s] = "candidate" THEN "RequestVoteReply" ELSE "PreVoteReply") :
            m.from = t /\ m.to = s /\ m.granted /\ m.term = currentTerm[s]

\* Each vote that a candidate counts was given to its present disk.
VotesNameTheDisk ==
    \A s \in {c \in Server : role[c] = "candidate"} : \A t \in votes[s] \ {s} :
        \E m \in Current(s, "RequestVoteReply") : m.from = t /\ AnswersThisDisk(s, m)

RequestsOf(r) == {m \in Sent(IF r.type = "PreVoteReply" THEN "PreVote" ELSE "RequestVote") : m.from = r.to /\ m.term <= r.term}

\* A server says yes only to another one that asks in its term with a log as good as its own (§5.4.1), and votes for no rival of a leader.
VotersAreCareful ==
    [][\A r \in New({"PreVoteReply", "RequestVoteReply"}) :
        /\ r.to # r.from /\ RequestsOf(r) # {}
        /\ r.granted => /\ \E m \in RequestsOf(r) : m.term = r.term /\ IsUpToDate(r.from, m)
                        /\ r.type = "RequestVoteReply" => Believes(r.from) = Nil]_fullVars

\* A server campaigns only if it may vote for itself, and raises the term only after a pre-vote or at its leader's request.
CampaignsAreWarranted ==
    [][\A m \in New({"PreVote", "RequestVote"}) :
        /\ MayCampaign(m.from) /\ ~Leads(m.from)
        /\ m.type = "RequestVote" =>
               IF "successor" \in DOMAIN m THEN \E n \in Current(m.from, "TimeoutNow") : n.to = m.from
               ELSE MayStartElection(m.from)]_fullVars

------------------------------------------------------------------------------
(* Replication. *)

\* Only a leader gives orders; it sends no entry that it has dropped, and names only another voter as its successor.
OnlyLeadersGiveOrders ==
    [][\A m \in New({"AppendEntries", "Heartbeat", "InstallSnapshot", "Stored", "TimeoutNow", "Admit", "ReadIndexReply"}) :
        /\ Leads(m.from)
        /\ m.type = "AppendEntries" => m.prev >= snapshot[m.from].base
        /\ m.type = "TimeoutNow" => m.to # m.from /\ m.to \in Voters(LatestMembers(m.from))]_fullVars

\* Entries, commits and chunks flow only from a leader to its followers (§5.3), and only a leader commits something new.
LeadersDecide ==
    [][/\ \A s \in Server :
              (Len(log'[s]) > LastIndex(s) \/ commitIndex'[s] > commitIndex[s] \/ snapshot'[s].chunks.bytes > snapshot[s].chunks.bytes)
                  => role'[s] = "leader" \/ leader'[s] # Nil
       /\ Len(committed') > Len(committed) => \E s \in Server : Leads(s) /\ commitIndex'[s] = Len(committed')]_fullVars

\* A leader commits entries of earlier terms only by committing one of its own (§5.4.2).
LeadersCommitTheirOwnTerm ==
    [][\A s \in Server : Leads(s) /\ commitIndex'[s] > commitIndex[s] => TermAt(s, commitIndex'[s]) = currentTerm[s]]_fullVars

\* All that a leader believes of a server, that server has told it in this term.
LeadersKnowFromReplies ==
    \A s \in {l \in Server : Leads(l)} : \A t \in Server :
        LET said == {m \in msgs : m.from = t /\ m.term = currentTerm[s]}
        IN  /\ leadership[s].match[t] > 0 =>
                   \E m \in said : m.type = "AppendEntriesReply" /\ m.outcome = "matched" /\ m.index = leadership[s].match[t]
            /\ leadership[s].confirmed[t] > 0 =>
                   \E m \in said : m.type \in {"AppendEntriesReply", "HeartbeatReply"} /\ m.round = leadership[s].confirmed[t]
            /\ t = s /\ leadership[s].stored > 0 => \E m \in said : m.type = "Stored" /\ m.index = leadership[s].stored

\* However often a client tries, a leader appends its call once.
CallsAreAppendedOnce ==
    \A s \in Server : \A i \in {k \in 1..LastIndex(s) : log[s][k].call = "command"} : \A j \in 1..(i - 1) : log[s][j] # log[s][i]

\* No server learns a term, nor without early sends an entry, that its author could still lose in a crash.
OnlyDurableStateSpreads ==
    \A s \in Server :
        /\ votedFor[s] # s => \E t \in Server \ {s} : OnDisk(t).term >= currentTerm[s]
        /\ "early" \notin Features /\ leader[s] # Nil /\ LastTerm(s) = currentTerm[s] /\ Leads(leader[s]) =>
               IsPrefix(log[s], OnDisk(leader[s]).log)

\* The history has each election as long as its winner's disk has the term, and in a cluster of one no more than the server has.
HistoryFollowsTheDisk ==
    [][/\ \A e \in elected : disk'[e[2]].number = disk[e[2]].number => (e \in elected' <=> e[1] <= currentTerm'[e[2]])
       /\ \A s \in Server : Server = {s} => IsPrefix(committed', log'[s])]_fullVars

\* A server has each entry that it has applied, in its log or in its snapshot.
AppliedEntriesAreKept == \A s \in Server : commitIndex[s] <= LastIndex(s)

\* A snapshot only advances, and it is installed only when all its chunks have arrived in order.
SnapshotsAdvance ==
    [][\A s \in {t \in Server : snapshot'[t] # snapshot[t] /\ disk'[t] = disk[t] /\ unsynced[t] = <<>>} :
        LET old == snapshot[s]
            new == snapshot'[s]
        IN  /\ new.index >= old.index /\ new.base >= old.base
            /\ new.index > commitIndex[s] => old.chunks = [index |-> new.index, bytes |-> 1]
            /\ new.chunks # NoChunks => new.chunks.index > new.index /\ new.chunks.bytes = 1]_fullVars

------------------------------------------------------------------------------
(* Reads. *)

\* A leader has one round under way at most, begins none before it has committed in its term, and without leases none without a read.
RoundsAreOrderly ==
    \A s \in Server : leadership[s].round > 0 =>
        /\ leadership[s].round <= leadership[s].finished + 1
        /\ HasCommittedInItsTerm(s)
        /\ ~HasLeases /\ leadership[s].finished < leadership[s].round => Confirming(s) # {}

\* No server confirms a round before it has begun, so each confirmation is later than the reads that it serves (D§6.4).
ConfirmationsFollowRounds == \A s, t \in Server : leadership[s].confirmed[t] <= leadership[s].round

\* A follower passes on reads only if the settings say so, and takes an index only for a read that it was asked.
RelayedReadsWereAsked ==
    /\ \A m \in Sent("ReadIndex") : "follower-reads" \in Features /\ Asked(m.from, m.id) # {}
    /\ \A s \in Server : \A read \in relayed[s].told : Asked(s, read.id) # {}

\* Without leases, a leader gives a read its index only at the end of a round.
ReadsWaitForARound ==
    [][\A m \in New({"ReadIndexReply"}) : HasLeases \/ leadership'[m.from].finished > leadership[m.from].finished]_fullVars

\* A server promises only the leader that it follows, for a round that has begun, and a lease ends only when a server casts a vote.
PromisesBindFollowers ==
    [][\A l \in {t \in Server : role'[t] = "leader"} :
        /\ \A s \in Server : /\ promises'[l].made[s] <= leadership'[l].round
                             /\ promises'[l].made[s] > promises[l].made[s] =>
                                    HasLeases /\ leader'[s] = l /\ currentTerm[s] = currentTerm[l]
        /\ promises'[l].over > promises[l].over =>
               \E s \in Server : votedFor'[s] # Nil /\ <<currentTerm'[s], votedFor'[s]>> # <<currentTerm[s], votedFor[s]>>]_fullVars

------------------------------------------------------------------------------
(* Members, and servers that join anew. *)

\* Any two quorums of successive members meet, and a leader changes the members only when its first entry and the last change are committed.
MembersChangeSafely ==
    [][\A s \in {l \in Server : Leads(l) /\ Len(log'[l]) > LastIndex(l) /\ log'[l][Len(log'[l])].call = "members"} :
        LET old == LatestMembers(s)
            new == MembersIn(log'[s])
        IN  /\ new.voters # {} /\ new.voters \cap new.learners = {}
            /\ \A Q \in SUBSET Server : ~(IsQuorumOf(old, Q) /\ IsQuorumOf(new, Server \ Q))
            /\ LastChange(s) <= commitIndex[s] /\ (old.outgoing = {} => HasCommittedInItsTerm(s))]_fullVars

AdmissionsOf(s) == {m \in Sent("Admit") : m.to = s /\ m.disk = disk[s].number}

\* A new disk holds nothing of the lost one, and has its term and its floor from its own admission.
NewDisksStartEmpty ==
    \A s \in {t \in Server : disk[t].number > 0} :
        /\ OnDisk(s).disk.number = disk[s].number
        /\ IF IsBlank(s)
           THEN /\ log[s] = <<>> /\ votedFor[s] = Nil /\ snapshot[s] = NoSnapshot /\ commitIndex[s] = 0 /\ relayed[s].told = {}
                /\ currentTerm[s] \in {0} \cup {m.term : m \in AdmissionsOf(s)}
           ELSE \E m \in AdmissionsOf(s) : disk[s].floor = [term |-> m.term, index |-> m.floor] /\ m.term <= currentTerm[s]

\* Only a blank server asks to join, and a leader admits another server's disk that has asked, with a floor that is committed.
AdmissionsAreEarned ==
    [][/\ \A m \in New({"Join"}) : IsBlank(m.from)
       /\ \A m \in New({"Admit"}) : /\ m.floor <= Len(committed)
                                    /\ \E j \in Sent("Join") : j.from = m.to /\ j.disk = m.disk
       /\ \A s \in Server : \A a \in leadership'[s].admissions : a.server # s]_fullVars

\* The floor of a disk is set once, at its server and at each leader.
FloorsStay ==
    [][\A s \in Server :
        /\ disk'[s].number = disk[s].number /\ OnDisk(s).disk.floor # NoFloor => disk'[s] = disk[s]
        /\ role'[s] = "leader" =>
               \A a \in leadership[s].admissions : \E b \in leadership'[s].admissions : b = a \/ (b.server = a.server /\ b.disk > a.disk)
      ]_fullVars
==============================================================================
