--------------------------- MODULE MCRetrySilence ----------------------------
(* Only the caller is fair, so the server may be silent for ever.          *)
EXTENDS MCRetry

SilenceSpec == Spec /\ WF_vars(CallerNext(n1))

\* A caller with one call at a time ends each call, with or without an answer.
CallsEnd == []<>(calls[n1] = {})
==============================================================================
