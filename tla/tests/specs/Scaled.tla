---- MODULE Scaled ----
EXTENDS Naturals
CONSTANTS Factor, Shift(_)
\* TLC does not check the assumptions of an instance.
ASSUME Factor = 0
Of(k) == Shift(Factor * k)
====
