---- MODULE Lazy ----
\* An argument is evaluated at most once, and only if it is used. CHOOSE and the quantifiers stop where TLC does.
EXTENDS Integers, Sequences

Larger(a, b) == IF a > b THEN a ELSE b
RECURSIVE Top(_)
Top(s) == IF s = <<>> THEN 0 ELSE Larger(Head(s), Top(Tail(s)))
ASSUME Top([k \in 1..12 |-> k]) = 12

RECURSIVE Count(_, _)
Count(s, first) == IF s = <<>> THEN 0 ELSE first + Count(Tail(s), Head(Tail(s)))
ASSUME Count(<<1, 2>>, 1) = 3

Combine(op(_, _), a, b) == op(a, b)
ASSUME Combine(-, 5, 3) = 2 /\ Combine(\o, <<1>>, <<2>>) = <<1, 2>> /\ Combine(<, 1, 2)

RECURSIVE Fold(_, _, _)
Fold(op(_, _), s, sum) == IF s = <<>> THEN sum ELSE Fold(op, Tail(s), op(sum, Head(s)))
ASSUME Fold(LAMBDA sum, row : sum + Fold(LAMBDA a, b : a * b, row, 1), <<<<2, 3>>, <<4, 5>>>>, 0) = 26

ASSUME (CHOOSE k \in 1..9 : <<0, 7>>[k] = 7) = 2

ASSUME <<1, 2>> \in UNION {[1..n -> 0..3] : n \in 0..2} /\ <<-1>> \notin UNION {[1..1 -> Nat]}

\* TLC has "zz" before "yy", and so never applies the record to "yy".
Only == [zz |-> 1]
ASSUME (CHOOSE s \in {"zz", "yy"} : Only[s] = 1) = "zz"
ASSUME \E s \in {"zz", "yy"} : Only[s] = 1
====
