----------------------------- MODULE MCCraqTwice -----------------------------
(* Scenes with reads of two objects, and with two joins.                   *)
EXTENDS MCCraqBounds

Opens == Init /\ spent = [Nothing EXCEPT !.cue = 1]

\* The tail has answered a write of x and a write of y. The head knows that of x alone, so x is clean there and y is dirty.
OneDirtyNext ==
    /\ \/ Cue(1) /\ Chain!ClientRequest(s1, x1)
       \/ Cue(2) /\ Chain!ClientRequest(s1, y1)
       \/ Cue(3) /\ Chain!SendUpdate(s1, 2)
       \/ Cue(4) /\ Chain!HandleUpdate(s2, 2)
       \/ Cue(5) /\ Chain!Commit(s2, 1)
       \/ Cue(6) /\ Chain!SendAck(s2)
       \/ Cue(7) /\ Chain!HandleAck(s1, 1)
       \/ LastCue(8) /\ Chain!Commit(s2, 2)
    /\ UNCHANGED craq

\* The code answers all reads that are ready in one step.
HeadReadsNext ==
    \/ MCAskRead(s1) \/ MCAskMaster(s1) \/ MCConfirm(s1) \/ MCAskTail(s1) \/ MCTellVersion(s1) \/ MCHandleAck(s1) \/ MCRestart(s1)
    \/ MCAnswerReads(s1) \/ (AnswerReads(s1, 1..MaxReads) /\ Free)

OneDirtySpec == Opens /\ [][OneDirtyNext \/ HeadReadsNext]_mcvars

------------------------------------------------------------------------------
\* The master takes the head of a full chain for dead, once that head knows the write to be answered. The read comes last.
IsInOrder == /\ spent'.exclude > spent.exclude =>
                    \E c \in {configs[Len(configs)].chain} :
                        Len(c) = 2 /\ acked[c[1]] = 1 /\ configs'[Len(configs')].chain = <<c[2]>>
             /\ spent'.read > 0 => spent.admit = MaxAdmit

\* Each server learns of a new configuration before anything else happens.
RejoinsNext == IF epoch[s1] < Len(configs) THEN MCConfigure(s1)
               ELSE IF epoch[s2] < Len(configs) THEN MCConfigure(s2)
               ELSE MCNext /\ IsInOrder

RejoinsSpec == MCInit /\ [][RejoinsNext]_mcvars
==============================================================================
