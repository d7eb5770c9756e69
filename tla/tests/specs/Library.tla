---- MODULE Library ----
LOCAL Hidden == 1
Shown == Hidden
\* The caller's operator may mention another `k`.
HasSum(Add(_), sum) == \E k \in {2} : Add(k) = sum
====
