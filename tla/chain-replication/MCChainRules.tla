---------------------------- MODULE MCChainRules -----------------------------
(***************************************************************************)
(* The facts that the safety of chain replication rests on. Most wrong     *)
(* steps break one of them at once, long before an answer is lost.         *)
(* MCChainTours checks them.                                               *)
(***************************************************************************)
EXTENDS MCChainBounds

(***************************************************************************)
(* The master                                                              *)
(***************************************************************************)
TailOf(config) == config.chain[Len(config.chain)]

\* Updates flow through these servers, in this order.
Line(config) == IF config.joining = None THEN config.chain ELSE Append(config.chain, config.joining)

\* No server has two places in a configuration, and no epoch begins without a change.
ConfigsAreSound ==
    \A e \in 1..Latest : /\ Cardinality(Range(Line(configs[e]))) = Len(Line(configs[e]))
                         /\ e > 1 => configs[e] # configs[e - 1]

\* The master falls back only on servers of the last chain that could answer, and forgets none that still has its disk.
BaseIsKept ==
    \A e \in 1..Latest : (configs[e].serves /\ \A later \in (e + 1)..Latest : ~configs[later].serves) =>
        /\ Range(base) \subseteq Range(configs[e].chain)
        /\ \A s \in Range(configs[e].chain) : named[s] \in 0..e => s \in Range(base)

(***************************************************************************)
(* Disks                                                                   *)
(***************************************************************************)
\* A server lives only on a disk that the master knows, and in no epoch that is older than that disk.
DisksAreNamed == \A s \in Server : epoch[s] # 0 => named[s] \in 1..epoch[s]

\* A server with an empty disk remembers nothing.
NobodyKnowsNothing ==
    \A s \in Server : epoch[s] = 0 =>
        /\ hist[s] = <<>> /\ acked[s] = 0 /\ copied[s] = 0 /\ ~handed[s] /\ has[s] = 0
        /\ \A r \in reads : r.server # s

\* A lost disk never passes for the one that the master knew, and the new disk begins without a part in the chain.
LossIsNoticed ==
    [][\A s \in Server : /\ epoch[s] # 0 /\ epoch'[s] = 0 => named'[s] = Lost
                         /\ named[s] = Lost /\ named'[s] # Lost => s \notin Range(Line(configs'[Len(configs')]))]_vars

(***************************************************************************)
(* Updates and acknowledgements                                            *)
(***************************************************************************)
AreNeighbours(e, from, to) ==
    LET line == Line(configs[e]) IN \E i \in 2..Len(line) : line[i - 1] = from /\ line[i] = to

\* Messages pass between neighbours of their epoch, and a state goes from the tail to a server that joins.
MessagesFollowTheChain ==
    /\ \A m \in updates : \E s \in Server : AreNeighbours(m.epoch, s, m.at) /\ (epoch[s] = m.epoch => Begins(m.hist, hist[s]))
    /\ \A m \in acks : AreNeighbours(m.epoch, m.to, m.at)
    /\ \A m \in states : AreNeighbours(m.epoch, m.at, configs[m.epoch].joining)

\* The network keeps what was sent: only a message that says as much takes the place of another.
SentIsKept ==
    [][/\ \A m \in updates : \E w \in On(updates', m.epoch, m.at) : Begins(m.hist, w.hist)
       /\ \A m \in acks : \E w \in On(acks', m.epoch, m.at) : m.acked <= w.acked /\ m.has <= w.has]_vars

\* No history has a call twice, answered or not.
NoCallTwice == \A s \in Server : Cardinality(Range(hist[s])) = Len(hist[s])

\* A server that has its state loses no update and no acknowledgement, and forgets how far its successor is only all at once.
ServersGoForward ==
    [][\A s \in Server : HasState(s) /\ epoch'[s] = epoch[s] =>
            /\ Begins(hist[s], hist'[s]) /\ acked[s] <= acked'[s]
            /\ has[s] <= has'[s] \/ has'[s] = 0]_vars

\* The successor has its state in the epoch of s and at least n updates, unless it has gone on or lost its disk.
SuccessorHas(s, n) ==
    LET next == Successor(s)
    IN  /\ next # None
        /\ epoch[next] \in 1..epoch[s] => epoch[next] = epoch[s] /\ HasState(next) /\ n <= Len(hist[next])

\* A server never overrates its successor.
HasIsTrue == \A s \in Server : has[s] > 0 => has[s] <= Len(hist[s]) /\ SuccessorHas(s, has[s])

\* A chain that is too short takes no call and answers none.
ShortChainsWait ==
    [][\A s \in Server : IsMember(s) /\ Len(Mine(s).chain) < Least /\ epoch'[s] = epoch[s] =>
            /\ IsHead(s) => hist'[s] = hist[s]
            /\ IsTail(s) => acked'[s] = acked[s]]_vars

(***************************************************************************)
(* Joins                                                                   *)
(***************************************************************************)
\* A server outside the chain adds nothing to its old history, which may have parted from that of the chain.
StateComesFirst == [][\A s \in Server : hist'[s] # hist[s] /\ epoch'[s] # 0 => HasState(s)']_vars

\* Only a tail hands over, and only to a server that has its state.
HandOverIsSafe == \A s \in Server : handed[s] => s = TailOf(Mine(s)) /\ SuccessorHas(s, 0)

\* From the report of a join until the promotion, the server that joins has all that is answered.
JoinedHasAll ==
    Latest \in joined => \E s \in Server : s = configs[Latest].joining /\ (epoch[s] # 0 => Begins(answered, hist[s]))

(***************************************************************************)
(* Reads                                                                   *)
(***************************************************************************)
Serves(s) == Len(Mine(s).chain) >= Least /\ s = TailOf(Mine(s))

\* A settled tail of the latest epoch knows of every answer, also of those that earlier tails gave.
SettledTailKnowsAll == \A s \in Server : epoch[s] = Latest /\ Serves(s) /\ Settled(s) => acked[s] = Len(answered)

\* A read that its client sends again waits only once.
ReadsWaitOnce == \A r, q \in reads : r.id = q.id => r = q

\* Only the tail of a chain that is long enough takes a read, or works on one.
TailsRead == [][epoch' = epoch => \A r \in reads' \ reads : Serves(r.server)]_vars

\* No read joins a question that is under way, since the master may have answered it before the read came.
QuestionsAreClosed ==
    [][\A s \in Server : Of(s, "asked") # {} => Of(s, "asked")' \subseteq Of(s, "asked")]_vars
==============================================================================
