------------------------- MODULE ChandyLamportTrace -------------------------
(***************************************************************************)
(* Is a recorded run of `Snapshot` in subjects/snapshot a behaviour of     *)
(* ChandyLamport? As in ../raft/RaftTrace.tla: `Trace` is data, one record *)
(* per action, and the run is accepted if TraceNotAccepted is VIOLATED.    *)
(*                                                                         *)
(* Each action is compared with the record that it wrote (`written`, and   *)
(* the link's `puts`, `takes` and `forgets`), with what it sent (`packets` *)
(* and `acks`) and with its `replies`. So the link is followed, too.       *)
(***************************************************************************)
EXTENDS ChandyLamport

CONSTANTS Trace,
          IsToken   \* whether the money is one token, which a client can only have passed on whole

VARIABLES l,        \* the next record
          wire,     \* wire[p][q][n]: the message with the number n in the link from p to q
          taken     \* taken[q][p]: the numbers that q has taken from it

Ev == Trace[l]

TraceInit == /\ Init
             /\ l = 1
             /\ wire = [p \in Server |-> [q \in Server |-> <<>>]]
             /\ taken = [q \in Server |-> [p \in Server |-> {}]]

Is(action) == Ev.action = action

------------------------------------------------------------------------------
(* Messages and parts as the code has them: without ghosts. *)
IfColours(n) == IF Marks = "colours" THEN n ELSE -1

Told(m) == IF m.type = "money" THEN [m EXCEPT !.colour = IfColours(@)] ELSE [m EXCEPT !.white = IfColours(@)]

RECURSIVE Amounts(_)
Amounts(s) == IF s = <<>> THEN <<>> ELSE <<Head(s).amount>> \o Amounts(Tail(s))

ToldPart(q, k) == [type |-> "part", snapshot |-> k, state |-> parts[q][k].state,
                   channels |-> {[from |-> p, amounts |-> Amounts(parts[q][k].channel[p])] : p \in Inputs(q)}]

Put(s, q, body) == [to |-> q, number |-> Len(wire[s][q]) + 1, body |-> body]

(* The action has put into the link what the spec has put into these channels. *)
PutsNewest(s, Q) == Ev.puts = {Put(s, q, Told(chan'[s][q][Len(chan'[s][q])])) : q \in Q}

(* The one message that the action takes from the link. *)
Take == CHOOSE t \in Ev.takes : TRUE

TakesOne(s) == /\ Cardinality(Ev.takes) = 1
               /\ Take.number \in 1..Len(wire[Take.from][s])
               /\ Take.number \notin taken[s][Take.from]
               /\ Ordered => Take.number = Cardinality(taken[s][Take.from]) + 1
               /\ Ev.written.body = wire[Take.from][s][Take.number]
               /\ Ev.puts = {} /\ Ev.replies = {}

(* Its place in the channel. Equal messages can stand for each other. *)
Places(s) == LET same == {i \in Takeable(Take.from, s) : Told(chan[Take.from][s][i]) = Ev.written.body}
             IN  {i \in same : \A j \in same : i <= j}

Recorded(s) == /\ Ev.written = [type |-> "recorded", snapshot |-> Colour(s) + 1, state |-> balance[s], inputs |-> Inputs(s)]
               /\ Ev.takes = {}
               /\ PutsNewest(s, Outputs(s))

Wanted == IF IsToken THEN 1 ELSE Ev.asked.amount

Newest(S) == IF S = {} THEN 0 ELSE CHOOSE k \in S : \A j \in S : j <= k

ToldCut(k) == IF k = 0 THEN {} ELSE {[of |-> p, part |-> ToldPart(p, k)] : p \in Server}

(* The answers that change nothing. *)
Answers(s) ==
    \/ Ev.asked.type = "nothing" /\ Ev.replies = {}
    \/ Ev.asked.type = "send" /\ (Wanted > balance[s] \/ Outputs(s) = {}) /\ Ev.replies = {[type |-> "refused"]}
    \/ Ev.asked.type = "snapshot" /\ reported[s] < Colour(s) /\ Ev.replies = {[type |-> "under way", snapshot |-> Colour(s)]}
    \/ Ev.asked.type = "last" /\ s # Collector /\ Ev.replies = {[type |-> "elsewhere", node |-> Collector]}
    \/ Ev.asked.type = "last" /\ s = Collector /\ Ev.replies = {[type |-> "last", parts |-> ToldCut(Newest(Complete))]}

(* The link acknowledges or sends again, or a client gets an answer that changes nothing. *)
Tell(s) == /\ UNCHANGED vars
           /\ Ev.written.type = "nothing" /\ Ev.puts = {} /\ Ev.takes = {}
           /\ Answers(s)

Act(s) ==
    \/ /\ Is("Send")
       /\ \E put \in Ev.puts : /\ put.body.type = "money"
                               /\ Send(s, put.to, put.body.amount)
                               /\ PutsNewest(s, {put.to})
                               /\ IF Ev.asked.type = "send"
                                  THEN put.body.amount = Wanted /\ Ev.replies = {[type |-> "done"]}
                                  ELSE IsToken /\ Ev.replies = {}
       /\ Ev.written.state = balance'[s] /\ Ev.takes = {}
    \* A token that is passed on at once has its state written by the Send that follows.
    \/ /\ Is("Receive") /\ Ev.written.type = "received" /\ TakesOne(s)
       /\ \E i \in Places(s) : Receive(s, Take.from, i)
       /\ Ev.written.state = balance'[s] \/ (IsToken /\ Ev.written.state = -1)
    \/ Is("Begin") /\ Begin(s) /\ Recorded(s) /\ Ev.replies = {[type |-> "begun", snapshot |-> Colour(s) + 1]}
    \/ Is("Record") /\ Record(s) /\ Recorded(s) /\ Ev.replies = {}
    \/ /\ Is("TakeMarker") /\ Ev.written.type = "marked" /\ TakesOne(s)
       /\ \E i \in Places(s) : TakeMarker(s, Take.from, i)
    \/ /\ Is("Report") /\ Report(s)
       /\ Ev.written = [type |-> "reported", snapshot |-> reported[s] + 1]
       /\ Ev.puts = {Put(s, Collector, ToldPart(s, reported[s] + 1))}
       /\ Ev.takes = {} /\ Ev.replies = {}
    \/ /\ Is("Collect") /\ s = Collector /\ Ev.written.type = "collected" /\ TakesOne(s)
       /\ Collect(Take.from, Ev.written.body.snapshot)
    \/ Is("Tell") /\ Tell(s)

PutOn(s, q) == IF \E put \in Ev.puts : put.to = q
               THEN Append(wire[s][q], (CHOOSE put \in Ev.puts : put.to = q).body)
               ELSE wire[s][q]

(* A packet is a message of the link under its own number. Only what was taken is acknowledged, and forgotten. *)
Link(s) ==
    /\ wire' = IF Ev.puts = {} THEN wire ELSE [wire EXCEPT ![s] = [q \in Server |-> PutOn(s, q)]]
    /\ taken' = IF Ev.takes = {} THEN taken ELSE [taken EXCEPT ![s][Take.from] = @ \cup {Take.number}]
    /\ \A it \in Ev.packets : it.number \in 1..Len(wire'[s][it.to]) /\ it.body = wire'[s][it.to][it.number]
    /\ \A it \in Ev.acks : it.number \in taken'[s][it.to]
    /\ \A it \in Ev.forgets : it.number \in taken[it.by][s]

\* What was seen afterwards is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) =>
    /\ Ev.post.balance = balance'[s]
    /\ Ev.post.recorded = Len(parts'[s])
    /\ Ev.post.open = Len(parts'[s]) - reported'[s]
    /\ Ev.post.complete = IF s # Collector THEN 0
                          ELSE Newest({k \in 1..Len(parts'[s]) : \A p \in Server : <<p, k>> \in collected'})

TraceNext == /\ l <= Len(Trace)
             /\ l' = l + 1
             /\ \/ Ev.action \in {"Restart", "Look"} /\ UNCHANGED <<vars, wire, taken>>
                \/ Act(Ev.node) /\ Link(Ev.node)
             /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l, wire, taken>>

TraceNotAccepted == l <= Len(Trace)
=============================================================================
