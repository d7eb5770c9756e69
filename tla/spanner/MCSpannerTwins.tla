--------------------------- MODULE MCSpannerTwins ----------------------------
(* Two calls append the same value to the same key, so only the name of a  *)
(* call tells whose commit an outcome is.                                  *)
EXTENDS MCSpanner

Twins == {[Txn(1, {}, {0}) EXCEPT !.call = call] : call \in 1..2}
==============================================================================
